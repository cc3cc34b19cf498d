package org.flotilladb.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.Rectangle;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;

/** Chromium from the PATH, with the steps of a user. {@code -Dflotilla.pictures=DIR} keeps its pictures. */
final class ConsoleBrowser implements AutoCloseable {
    private static final String PICTURES = System.getProperty("flotilla.pictures", "");

    private final ChromeDriver driver;

    /** Both programs are named, so Selenium downloads nothing. */
    ConsoleBrowser(Path downloads, String... arguments) {
        Optional<File> browser = onPath("chromium").or(() -> onPath("chromium-browser"));
        Optional<File> server = onPath("chromedriver");
        assumeTrue(browser.isPresent() && server.isPresent(), "chromium and chromedriver are not on the PATH");
        ChromeOptions options = new ChromeOptions()
                .setBinary(browser.get())
                .addArguments("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync")
                .addArguments("--disable-background-networking", "--disable-component-update", "--hide-scrollbars")
                .addArguments("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--no-proxy-server")
                .addArguments(arguments);
        if (System.getProperty("user.name").equals("root")) {
            options.addArguments("--no-sandbox");
        }
        options.setExperimentalOption("prefs", Map.of("download.default_directory", downloads.toString()));
        options.setCapability("goog:loggingPrefs", Map.of("browser", "SEVERE"));
        driver = new ChromeDriver(
                new ChromeDriverService.Builder()
                        .usingDriverExecutable(server.get())
                        .build(),
                options);
        driver.manage().timeouts().implicitlyWait(Duration.ofSeconds(60));
        setScreen(1600, "light");
    }

    private static Optional<File> onPath(String program) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(directory -> new File(directory, program))
                .filter(File::canExecute)
                .findFirst();
    }

    void open(String address) {
        driver.get(address);
    }

    /** Waits until the page has the element. */
    WebElement await(String xpath) {
        List<WebElement> found = driver.findElements(By.xpath(xpath));
        assertFalse(found.isEmpty(), () -> xpath + " is not in: " + script("return document.body.innerText"));
        return found.get(0);
    }

    void awaitText(String text) {
        await("//main//*[contains(text(), \"" + text + "\")]");
    }

    void click(String label) {
        await("(//a | //button)[. = '" + label + "']").click();
    }

    /** The second click comes only when the work of the first has ended, as it does on a fast machine. */
    void doubleClick(String label, String afterFirst) {
        Rectangle box = await("//button[. = '" + label + "']").getRect();
        for (int count = 1; count <= 2; count++) {
            for (String type : List.of("mousePressed", "mouseReleased")) {
                driver.executeCdpCommand(
                        "Input.dispatchMouseEvent",
                        Map.of("type", type, "x", box.x + 5, "y", box.y + 5, "button", "left", "clickCount", count));
            }
            awaitText(afterFirst);
        }
    }

    void reload() {
        driver.navigate().refresh();
    }

    void type(CharSequence... keys) {
        new Actions(driver).sendKeys(keys).perform();
    }

    String text() {
        await("//div[contains(@class, 'CodeMirror')]");
        return (String) script("return document.querySelector('.CodeMirror').CodeMirror.getValue()");
    }

    void write(String sql) {
        await("//div[contains(@class, 'CodeMirror')]");
        script(
                "const text = document.querySelector('.CodeMirror').CodeMirror; text.setValue(arguments[0]); text.focus()",
                sql);
        await("//button[. = 'Run' and not(@disabled)]");
    }

    void run(String sql) {
        write(sql);
        new Actions(driver)
                .keyDown(Keys.CONTROL)
                .sendKeys(Keys.ENTER)
                .keyUp(Keys.CONTROL)
                .perform();
    }

    Object script(String code, Object... arguments) {
        return driver.executeScript(code, arguments);
    }

    /** Checks that the page fits a wide and a narrow screen. */
    void picture(String name) throws IOException {
        for (int width : List.of(400, 1600)) {
            for (String scheme : PICTURES.isEmpty() ? List.of("light") : List.of("dark", "light")) {
                setScreen(width, scheme);
                driver.executeAsyncScript("requestAnimationFrame(() => requestAnimationFrame(arguments[0]))");
                if (!PICTURES.isEmpty()) {
                    Path file = Files.createDirectories(Path.of(PICTURES))
                            .resolve(name + "-" + width + "-" + scheme + ".png");
                    Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
                }
                assertTrue(
                        (Long) script("return document.documentElement.scrollWidth") <= width,
                        name + " is wider than " + width);
            }
        }
    }

    private void setScreen(int width, String scheme) {
        driver.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", 900, "deviceScaleFactor", 1, "mobile", false));
        driver.executeCdpCommand(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    /** The log has exceptions and violations of the policy. Refused calls are expected. */
    void assertNoErrors() {
        assertEquals(
                List.of(),
                driver.manage().logs().get("browser").getAll().stream()
                        .map(LogEntry::getMessage)
                        .filter(message -> !message.matches(".*/api/[\\w/]+ - Failed to load resource.*"))
                        .toList());
    }

    @Override
    public void close() {
        driver.quit();
    }
}
