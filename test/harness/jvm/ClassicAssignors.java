import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.GroupSubscription;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.consumer.RoundRobinAssignor;
import org.apache.kafka.clients.consumer.StickyAssignor;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;

/**
 * A classic group, whose leader assigns. Each member has an assignor of its own, which tells the leader's what the member had.
 *
 * Brokers are in the racks a, b and c. A partition has replicas in all three if the name of its topic ends in an even digit, else in two: that
 * of its number, and the next.
 */
final class ClassicAssignors implements AssignorGroup {
    private static final List<Node> NODES = List.of(new Node(0, "h", 9092, "a"), new Node(1, "h", 9092, "b"), new Node(2, "h", 9092, "c"));

    private record Client(Member member, ConsumerPartitionAssignor assignor, List<TopicPartition> owned) { }

    private final String protocol;
    private final Map<String, Client> clients = new HashMap<>();
    private int generation = 0;

    ClassicAssignors(String protocol) {
        this.protocol = protocol;
    }

    private ConsumerPartitionAssignor assignor() {
        return switch (protocol) {
            case "range" -> new RangeAssignor();
            case "roundrobin" -> new RoundRobinAssignor();
            case "sticky" -> new StickyAssignor();
            default -> new CooperativeStickyAssignor();
        };
    }

    @Override
    public void put(Member m) {
        Client had = clients.get(m.id());
        clients.put(m.id(), had == null ? new Client(m, assignor(), List.of()) : new Client(m, had.assignor, had.owned));
    }

    @Override
    public void remove(String memberId) {
        clients.remove(memberId);
    }

    /** Members with a cooperative protocol join again until nobody has to give up anything. */
    @Override
    public Map<String, Map<Uuid, Set<Integer>>> assign(MetadataImage image) {
        while (rebalance(image) && protocol.startsWith("cooperative")) { }
        Map<String, Map<Uuid, Set<Integer>>> out = new HashMap<>();
        clients.forEach((id, client) -> {
            Map<Uuid, Set<Integer>> partitions = new HashMap<>();
            client.owned.forEach(p -> partitions.computeIfAbsent(image.topics().getTopic(p.topic()).id(), t -> new HashSet<>()).add(p.partition()));
            out.put(id, partitions);
        });
        return out;
    }

    /** Returns whether somebody lost a partition. */
    private boolean rebalance(MetadataImage image) {
        Map<String, Subscription> subscriptions = new HashMap<>();
        clients.forEach((id, c) -> subscriptions.put(id, subscription(c)));
        ConsumerPartitionAssignor leader = new TreeMap<>(clients).firstEntry().getValue().assignor;
        Map<String, Assignment> assignments = leader.assign(cluster(image), new GroupSubscription(subscriptions)).groupAssignment();
        generation++;
        boolean lost = false;
        for (Client c : List.copyOf(clients.values())) {
            String id = c.member.id();
            List<TopicPartition> gets = assignments.get(id).partitions();
            lost |= !gets.containsAll(c.owned);
            c.assignor.onAssignment(assignments.get(id), new ConsumerGroupMetadata("g", generation, id, Optional.ofNullable(c.member.instance())));
            clients.put(id, new Client(c.member, c.assignor, gets));
        }
        return lost;
    }

    private Subscription subscription(Client c) {
        List<TopicPartition> owned = protocol.startsWith("cooperative") ? c.owned : List.of(); // the others give up all before they join
        Subscription s = new Subscription(c.member.topics(), c.assignor.subscriptionUserData(new HashSet<>(c.member.topics())), owned,
            c.owned.isEmpty() ? -1 : generation, Optional.of(c.member.rack()).filter(r -> !r.isEmpty()));
        s.setGroupInstanceId(Optional.ofNullable(c.member.instance()));
        return s;
    }

    private static Cluster cluster(MetadataImage image) {
        List<PartitionInfo> partitions = new ArrayList<>();
        image.topics().topicsByName().forEach((name, topic) -> topic.partitions().keySet().forEach(p -> {
            Node[] replicas = {NODES.get(p % 3), NODES.get((p + 1) % 3)};
            if ((name.charAt(name.length() - 1) - '0') % 2 == 0) replicas = NODES.toArray(Node[]::new);
            partitions.add(new PartitionInfo(name, p, replicas[0], replicas, replicas));
        }));
        return new Cluster("c", NODES, partitions, Set.of(), Set.of());
    }
}
