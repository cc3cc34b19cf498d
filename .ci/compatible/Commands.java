package org.flotilladb.server.cli;

import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Scanner;

/**
 * Runs many commands in one JVM, because its start costs more than a command. A line of the input has the file to read, the file to write
 * and the arguments, with tabs between them. The answer is the exit code. A first argument that begins in upper case names a class
 * whose method main runs instead.
 */
public class Commands {
    public static void main(String[] args) throws Exception {
        PrintStream codes = System.out;
        for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
            String[] words = lines.nextLine().split("\t");
            try (InputStream in = new FileInputStream(words[0]); PrintStream out = new PrintStream(words[1], StandardCharsets.UTF_8)) {
                System.setIn(in);
                System.setOut(out);
                int code = 0;
                if (Character.isUpperCase(words[2].charAt(0))) {
                    Class.forName(words[2]).getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(words, 3, words.length));
                } else {
                    code = Main.run(out, System.err, Arrays.copyOfRange(words, 2, words.length));
                }
                out.flush();
                codes.println(code);
            }
        }
    }
}
