import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.security.auth.callback.Callback;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler;
import software.amazon.msk.auth.iam.internals.AWS4SignedPayloadGenerator;
import software.amazon.msk.auth.iam.internals.AuthenticationRequestParams;

/**
 * Prints a decoded OAUTHBEARER token, and then the AWS_MSK_IAM payload for each host, one per line. The credentials and
 * the default region come from the environment. signed.txt is this program's output in TestIAMAgainstJava.
 */
public class Sign {
    public static void main(String[] hosts) throws Exception {
        var handler = new IAMOAuthBearerLoginCallbackHandler();
        handler.configure(Map.of(), "OAUTHBEARER", List.of());
        var callback = new OAuthBearerTokenCallback();
        handler.handle(new Callback[] {callback});
        String url = new String(Base64.getUrlDecoder().decode(callback.token().value()), StandardCharsets.UTF_8);
        System.out.println(url.replaceAll("User-Agent=[^&]*", "User-Agent=java"));
        var credentials = EnvironmentVariableCredentialsProvider.create().resolveCredentials();
        for (String host : hosts) {
            var request = AuthenticationRequestParams.create(host, credentials, "java");
            System.out.println(new String(new AWS4SignedPayloadGenerator().signedPayload(request), StandardCharsets.UTF_8));
        }
    }
}
