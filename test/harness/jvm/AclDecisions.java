import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.internals.CidrUtils;

/**
 * Writes random sets of ACLs, one per line, with StandardAuthorizer's decisions for random requests.
 *
 *   java AclDecisions OUT.jsonl SEED SETS
 *
 * Every fourth set may also contain ACLs that kraftside cannot interpret. Such a set has "wellFormed": false.
 */
public class AclDecisions {
    private static final int REQUESTS_PER_SET = 80;
    private static final String[] CLIENTS = {"User:alice", "User:alice", "User:bob", "User:Alice", "User:CN=a:b,O=c", "User:admin", "Group:alice"};
    private static final String[] WILDCARD_PRINCIPALS = {"User:*", "User:*", "User:*", "Group:*", "User:a*"};
    private static final String[] NAMES = {"*", "*a", "a", "a*", "ab", "abc", "abd", "Ab", "b", "é", "éa", "kafka-cluster"};
    private static final ResourceType[] TYPES = {
        ResourceType.TOPIC, ResourceType.GROUP, ResourceType.CLUSTER, ResourceType.TRANSACTIONAL_ID, ResourceType.DELEGATION_TOKEN, ResourceType.USER
    };
    private static final String[] NETWORKS = {
        "10.0.0.1", "127.0.0.1", "192.168.255.255", "255.255.255.254", "::1", "2001:db8::ab:1", "fe80::1", "::10.0.0.1", "ffff:ffff::ffff"
    };
    // Java looks up a range in DNS if it contains a colon and does not start like an IPv6 address. None of these does.
    private static final String[] MALFORMED_HOSTS = {
        "", "localhost", "10.0.*", "10.0.0.1-10.0.0.9", " 10.0.0.1", "10.0.0.0/33", "10.0.0.0/", "/8", "10/8", "10.0.0.256/8", "10.0.0.0/008",
        "10.0.0.0/+8", "10.0.0.0/255.0.0.0", "10.0.0.0/8/8", "::/129", "::/-1", "::ffff:10.0.0.0/104", "1::2::3/8", "fe80::%1/10", "00000::/0",
        "fe80:0:0:0:0:0:0:1%1"
    };

    private final Random random;
    private final boolean wellFormed;
    // A set draws its ACLs and requests from the same few types and networks, so that most requests meet some ACL.
    private final ResourceType[] types;
    private final String[] networks;

    private AclDecisions(Random random, boolean wellFormed) {
        this.random = random;
        this.wellFormed = wellFormed;
        ResourceType common = pick(TYPES);
        types = new ResourceType[] {common, common, common, pick(TYPES)};
        networks = new String[] {pick(NETWORKS), pick(NETWORKS)};
    }

    public static void main(String[] args) throws Exception {
        List<ObjectNode> lines = new ArrayList<>();
        Random random = new Random(Long.parseLong(args[1]));
        for (int i = 0; i < Integer.parseInt(args[2]); i++) lines.add(new AclDecisions(random, i % 4 != 3).set());
        Json.writeLines(Path.of(args[0]), lines);
    }

    private <T> T pick(T[] values) {
        return values[random.nextInt(values.length)];
    }

    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    private boolean malformed() {
        return !wellFormed && oneIn(12);
    }

    private ObjectNode set() throws Exception {
        boolean allowIfNone = random.nextBoolean();
        List<String> superUsers = List.of(pick(new String[][] {{}, {"User:admin"}, {"User:*", "User:admin", "User:CN=a:b,O=c"}}));
        ObjectNode line = Json.object().put("wellFormed", wellFormed).put("allowIfNoAcl", allowIfNone);
        superUsers.forEach(line.putArray("superUsers")::add);
        Map<Uuid, StandardAcl> acls = new HashMap<>();
        ArrayNode shown = line.putArray("acls");
        for (int i = random.nextInt(40); i > 0; i--) {
            StandardAcl acl = acl();
            if (acls.containsValue(acl)) continue; // the authorizer rejects duplicates
            acls.put(new Uuid(1, i), acl);
            shown.add(show(acl));
        }
        try (Metrics metrics = new Metrics(); StandardAuthorizer authorizer = new StandardAuthorizer()) {
            authorizer.configure(Map.of("super.users", String.join(";", superUsers), "allow.everyone.if.no.acl.found", Boolean.toString(allowIfNone), "node.id", "1"));
            authorizer.withPluginMetrics(new PluginMetricsImpl(metrics, Map.of()));
            authorizer.loadSnapshot(acls);
            authorizer.completeInitialLoad();
            ArrayNode decisions = line.putArray("decisions");
            for (int i = 0; i < REQUESTS_PER_SET; i++) decisions.add(decide(authorizer));
        }
        return line;
    }

    private StandardAcl acl() throws Exception {
        return new StandardAcl(
            pick(types),
            oneIn(4) ? "*" : pick(NAMES),
            malformed() ? PatternType.UNKNOWN : oneIn(3) ? PatternType.PREFIXED : PatternType.LITERAL,
            pick(oneIn(2) ? WILDCARD_PRINCIPALS : CLIENTS),
            malformed() ? pick(MALFORMED_HOSTS) : host(),
            malformed() ? AclOperation.UNKNOWN : oneIn(3) ? AclOperation.ALL : operation(),
            malformed() ? AclPermissionType.UNKNOWN : oneIn(4) ? AclPermissionType.DENY : AclPermissionType.ALLOW);
    }

    private AclOperation operation() {
        int first = AclOperation.READ.code();
        return AclOperation.fromCode((byte) (first + random.nextInt(AclOperation.TWO_PHASE_COMMIT.code() - first + 1)));
    }

    /** Returns one of the set's networks, often with one bit flipped, so that addresses fall on both sides of a range's boundary. */
    private InetAddress address() throws Exception {
        byte[] bytes = InetAddress.getByName(pick(networks)).getAddress();
        if (oneIn(2)) bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        return InetAddress.getByAddress(bytes);
    }

    private String host() throws Exception {
        if (oneIn(5)) return "*";
        InetAddress address = address();
        if (oneIn(3)) return spell(address);
        int bits = address.getAddress().length * 8;
        int length = oneIn(4) ? pick(new Integer[] {0, bits - 1, bits}) : random.nextInt(bits + 1);
        String range = spell(address) + "/" + String.format(oneIn(4) ? (bits == 32 ? "%02d" : "%+05d") : "%d", length);
        CidrUtils.validate(range); // the controller accepts it
        return range;
    }

    private String spell(InetAddress address) {
        String text = address.getHostAddress();
        if (oneIn(2)) return text;
        if (address instanceof Inet4Address) return text.replaceAll("\\b(\\d\\d?)\\b", "0$1");
        String compressed = text.replaceFirst("(^|:)0(:0)+(:|$)", "::");
        return pick(new String[] {compressed, compressed, text.toUpperCase(Locale.ROOT), "[" + compressed + "]", text.replaceAll("\\b(\\w)\\b", "000$1")});
    }

    private static ArrayNode show(StandardAcl acl) {
        ArrayNode a = Json.array();
        a.add(acl.resourceType().code()).add(acl.resourceName()).add(acl.patternType().code());
        a.add(acl.principal()).add(acl.host()).add(acl.operation().code()).add(acl.permissionType().code());
        return a;
    }

    private ArrayNode decide(StandardAuthorizer authorizer) throws Exception {
        String principal = pick(CLIENTS);
        InetAddress address = address();
        if (address.isLinkLocalAddress() && address instanceof Inet6Address && oneIn(2)) address = Inet6Address.getByAddress(null, address.getAddress(), 1);
        ResourceType type = pick(types);
        String name = pick(NAMES);
        // These two are the operations that others imply.
        AclOperation operation = oneIn(3) ? pick(new AclOperation[] {AclOperation.DESCRIBE, AclOperation.DESCRIBE_CONFIGS}) : operation();
        Action action = new Action(operation, new ResourcePattern(type, name, PatternType.LITERAL), 1, false, false);
        AuthorizationResult result = authorizer.authorize(new Context(principal, address), List.of(action)).get(0);
        ArrayNode a = Json.array();
        a.add(principal).add(address.getHostAddress()).add(type.code()).add(name).add(operation.code());
        return a.add(result == AuthorizationResult.ALLOWED);
    }

    /** A request of somebody from somewhere. */
    private record Context(KafkaPrincipal principal, InetAddress clientAddress) implements AuthorizableRequestContext {
        Context(String principal, InetAddress address) {
            this(new KafkaPrincipal(principal.substring(0, principal.indexOf(':')), principal.substring(principal.indexOf(':') + 1)), address);
        }

        @Override
        public String listenerName() {
            return "INTERNAL";
        }

        @Override
        public SecurityProtocol securityProtocol() {
            return SecurityProtocol.PLAINTEXT;
        }

        @Override
        public int requestType() {
            return 3;
        }

        @Override
        public int requestVersion() {
            return 12;
        }

        @Override
        public String clientId() {
            return "client";
        }

        @Override
        public int correlationId() {
            return 1;
        }
    }
}
