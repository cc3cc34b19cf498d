package org.flotilladb.driver;

import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Hides the passwords of URLs in messages. The URL may be invalid, or meant for another driver. Stateless. */
public final class UrlSecrets {
    /** A password may contain a separator, so it goes up to the next key. Its own key may be misspelled, or lack the equals sign. */
    private static final Pattern SETTING = Pattern.compile(
            "(?is)((?:^|[;?&])[\\w\\s]{0,20}?(?:PAS+W\\w{0,4}|PASS|PWD|SECRET)\\s*[=: ]).*?(?=[;&][^;&=]*=|$)");

    private static final Pattern USER_INFO = Pattern.compile("(//[^/:@;?,\\s]*:)(?!\\d+[,;?/]).*@");
    private static final Pattern URL = Pattern.compile("\\b(?:jdbc:|[a-z][a-z0-9]{0,15}://)\\S*[^\\s'.]");

    /** What may be a password wherever it stands, such as in the value of another setting after a wrong separator. */
    private static final Pattern SUSPECT =
            Pattern.compile("(?i)(?:PAS{1,2}W(?:OR)?D|PWD)[=: ']*+([^;&']++)|[:/]([^:/@;=,]++)@");

    /** Shorter texts would also be found in the words of a message. */
    private static final int MIN_CHARS = 3;

    private UrlSecrets() {}

    /** For a message that may quote any part of this URL. */
    static String hiddenIn(String message, String url) {
        String hidden = message;
        for (Matcher suspect = SUSPECT.matcher(url); suspect.find(); ) {
            String secret = Objects.requireNonNullElse(suspect.group(1), suspect.group(2));
            if (secret.length() >= MIN_CHARS) {
                hidden = hidden.replaceAll("(?i)" + Pattern.quote(secret) + "(?![a-z])", "***");
            }
        }
        return hidden;
    }

    static String hiddenInUrl(String url) {
        return USER_INFO.matcher(SETTING.matcher(url).replaceAll("$1***")).replaceFirst("$1***@");
    }

    /** For a text that may contain URLs. */
    public static String hiddenIn(String message) {
        return URL.matcher(message).replaceAll(url -> Matcher.quoteReplacement(hiddenInUrl(url.group())));
    }
}
