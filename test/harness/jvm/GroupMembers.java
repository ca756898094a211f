import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Many GroupMembers in one virtual machine, which saves memory. A request line begins with the client id of one:
 *
 *   java GroupMembers BOOTSTRAP
 *
 *   CLIENT_ID in GROUP         a new member of a group, which does not join yet
 *   CLIENT_ID REQUEST...       what a GroupMember takes
 */
public class GroupMembers {
    public static void main(String[] args) throws Exception {
        Map<String, GroupMember> members = new HashMap<>();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            List<String> words = Arrays.asList(line.split(" "));
            try {
                if (words.get(1).equals("in")) {
                    members.put(words.get(0), new GroupMember(args[0], words.get(2), words.get(0)));
                } else {
                    members.get(words.get(0)).answer(words.get(1), words.subList(2, words.size()));
                }
                System.out.println("ok");
            } catch (Exception e) {
                System.out.println("error " + e);
            }
        }
        Runtime.getRuntime().halt(0);
    }
}
