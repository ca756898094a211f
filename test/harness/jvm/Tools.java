import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Runs Kafka's own command line tools in one virtual machine, one a request line, until the input ends: each start of one
 * costs a second or two.
 *
 *   TOOL ARGUMENT...     the tool's class below org.apache.kafka.tools, and its arguments, separated by one blank
 *   @FILE                the same words, read from a file in which each ends with a NUL byte, so that they can contain blanks
 *
 * An answer is what the tool printed, with \n for each line's end and \\ for a backslash, or "error" and what it complained of.
 */
public class Tools {
    /** With which status a tool wanted to end the virtual machine first; null if it did not. */
    private static Integer ended;

    public static void main(String[] args) throws Exception {
        refuseExit();
        PrintStream answers = System.out;
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            answers.println(answer(line.startsWith("@") ? Files.readString(Path.of(line.substring(1))).split("\0") : line.split(" ")));
        }
    }

    /** Has Kafka's Exit throw. The class moved in 4.3. */
    private static void refuseExit() throws Exception {
        Class<?> exit;
        try {
            exit = Class.forName("org.apache.kafka.common.utils.internals.Exit");
        } catch (ClassNotFoundException e) {
            exit = Class.forName("org.apache.kafka.common.utils.Exit");
        }
        Class<?> procedure = Class.forName(exit.getName() + "$Procedure");
        exit.getMethod("setExitProcedure", procedure).invoke(null, Proxy.newProxyInstance(Tools.class.getClassLoader(), new Class<?>[] {procedure},
            (proxy, method, arguments) -> {
                if (ended == null) ended = (Integer) arguments[0];
                throw new IllegalStateException("ended");
            }));
    }

    private static String answer(String[] words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(), err = new ByteArrayOutputStream();
        System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(err, true, StandardCharsets.UTF_8));
        ended = null;
        boolean failed = false;
        try {
            Class.forName("org.apache.kafka.tools." + words[0]).getMethod("main", String[].class)
                .invoke(null, (Object) Arrays.copyOfRange(words, 1, words.length));
        } catch (InvocationTargetException e) {
            failed = ended == null;
            System.err.println(e.getCause());
        } catch (ReflectiveOperationException e) {
            failed = true;
            System.err.println(e);
        }
        failed |= ended != null && ended != 0;
        String text = out.toString(StandardCharsets.UTF_8) + (failed ? err.toString(StandardCharsets.UTF_8) : "");
        return (failed ? "error " : "") + text.replace("\\", "\\\\").replace("\n", "\\n");
    }
}
