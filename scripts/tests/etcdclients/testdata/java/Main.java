package story;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Performs the steps that the test names on standard input (see doc.go). */
public final class Main {
    private static final Pattern HYPHEN = Pattern.compile("-(.)");

    private Main() {}

    public static void main(String[] unused) throws Exception {
        List<Object> chapters = List.of(new Steps(), new Watches(), new Disruptions());
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split(" ");
            System.out.println(perform(chapters, methodName(words[0]), Arrays.copyOfRange(words, 1, words.length)));
        }
        System.exit(0);
    }

    /** All steps named news-… are the method news. The others are named in camel case. */
    private static String methodName(String step) {
        if (step.startsWith("news-")) {
            return "news";
        }
        return HYPHEN.matcher(step).replaceAll(match -> match.group(1).toUpperCase(Locale.ROOT));
    }

    private static Object perform(List<Object> chapters, String name, Object[] arguments) throws IllegalAccessException {
        for (Object chapter : chapters) {
            for (Method method : chapter.getClass().getDeclaredMethods()) {
                if (!method.getName().equals(name)) {
                    continue;
                }
                try {
                    return method.invoke(chapter, arguments);
                } catch (InvocationTargetException e) {
                    e.getCause().printStackTrace();
                    return "failed: " + e.getCause().toString().replace('\n', ' ');
                }
            }
        }
        return "lacking";
    }
}
