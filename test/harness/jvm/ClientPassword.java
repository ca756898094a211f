import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.utils.Utils;

/**
 * Reads client.properties files as Kafka's tools do. For each path, it prints the password of the JAAS line as
 * hexadecimal UTF-8, or an empty line if Kafka rejects the file.
 */
public class ClientPassword {
    public static void main(String[] paths) {
        for (String path : paths) {
            try {
                var config = new AdminClientConfig(Utils.loadProps(path));
                var entry = JaasContext.loadClientContext(config.values()).configurationEntries().get(0);
                String password = (String) entry.getOptions().get("password");
                System.out.println(HexFormat.of().formatHex(password.getBytes(StandardCharsets.UTF_8)));
            } catch (Exception e) {
                System.out.println();
            }
        }
    }
}
