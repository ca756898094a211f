import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;

/**
 * A group and its topics, which change at random. A line is what there was before an assignment, and what it gave:
 *
 *   topics    name, id and number of partitions: 0 for a topic that does not exist, though another one may have its name
 *   members   id, instance id, rack, the topics by their number in the list, "regex" for members that subscribe by one; "had" and
 *             "gets" are partitions as "topic:partition,first-last topic:…"
 */
final class AssignorStory {
    private record Topic(String name, Uuid id, int partitions) { }

    private enum Subscriptions { SAME, REGEX, UNEVEN }

    private final Random random;
    private final AssignorGroup group;
    private final Subscriptions subscriptions;
    private final boolean racks;
    private final int most;
    private final Map<String, Topic> topics = new LinkedHashMap<>();
    private final Map<Uuid, String> names = new HashMap<>(); // also of topics that were deleted
    private final Map<String, AssignorGroup.Member> members = new LinkedHashMap<>();
    private Map<String, Map<Uuid, Set<Integer>>> had = Map.of();

    AssignorStory(Random random, AssignorGroup group, boolean large) {
        this.random = random;
        this.group = group;
        this.subscriptions = Subscriptions.values()[random.nextInt(3)];
        this.racks = random.nextInt(3) == 0;
        this.most = large ? 60 : 12;
        for (int i = 1 + random.nextInt(large ? 12 : 6); i > 0; i--) create("t" + random.nextInt(1000));
        for (int i = 1 + random.nextInt(most); i > 0; i--) join();
    }

    ObjectNode next(String name) {
        if (!had.isEmpty()) change();
        Map<String, Map<Uuid, Set<Integer>>> gets = group.assign(image());
        ObjectNode line = line(name, gets);
        had = gets;
        return line;
    }

    private void change() {
        for (int i = 1 + random.nextInt(2); i > 0; i--) {
            String topic = any(topics.keySet());
            switch (random.nextInt(8)) {
                case 0, 1, 2 -> topics.computeIfPresent(topic, (n, t) -> t.partitions == 0 ? t : new Topic(n, t.id, t.partitions + 1 + random.nextInt(12)));
                case 3 -> topics.computeIfPresent(topic, (n, t) -> new Topic(n, t.id, 0));
                case 4 -> create(topic); // anew, with another id
                case 5 -> create("t" + random.nextInt(1000));
                case 6 -> join();
                default -> leave();
            }
        }
        for (AssignorGroup.Member m : List.copyOf(members.values()))
            if (subscriptions != Subscriptions.UNEVEN || random.nextInt(8) == 0) put(m.id(), m.instance(), m.rack());
    }

    /** With no fewer partitions than a former topic of that name: the assignors of classic groups fail then. */
    private void create(String name) {
        int least = topics.containsKey(name) ? topics.get(name).partitions : 1;
        Topic topic = new Topic(name, new Uuid(random.nextLong(), random.nextLong()), least + random.nextInt(random.nextBoolean() ? 6 : 2 * most));
        topics.put(name, topic);
        names.put(topic.id, name);
    }

    private void join() {
        String instance = random.nextInt(4) == 0 ? "i" + random.nextInt(1000) : null;
        put(Long.toString(random.nextLong() >>> 16, 36), instance, racks ? List.of("a", "b", "b", "c", "d", "").get(random.nextInt(6)) : "");
    }

    private void put(String id, String instance, String rack) {
        List<String> names = new ArrayList<>(topics.keySet());
        if (subscriptions == Subscriptions.UNEVEN) names.removeIf(n -> random.nextInt(3) == 0);
        AssignorGroup.Member member = new AssignorGroup.Member(id, instance, rack, names, subscriptions == Subscriptions.REGEX);
        members.put(id, member);
        group.put(member);
    }

    private void leave() {
        if (members.size() == 1) return;
        String id = any(members.keySet());
        members.remove(id);
        group.remove(id);
    }

    private String any(Collection<String> names) {
        return new ArrayList<>(names).get(random.nextInt(names.size()));
    }

    /** Topics with partitions by name. */
    static MetadataImage image(Map<String, Integer> partitions, Function<String, Uuid> id) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        partitions.forEach((name, count) -> {
            delta.replay(new TopicRecord().setName(name).setTopicId(id.apply(name)));
            for (int p = 0; p < count; p++)
                delta.replay(new PartitionRecord().setTopicId(id.apply(name)).setPartitionId(p).setReplicas(List.of(1)).setIsr(List.of(1)).setLeader(1));
        });
        return delta.apply(new MetadataProvenance(1, 1, 1, true));
    }

    private MetadataImage image() {
        Map<String, Integer> partitions = new HashMap<>();
        for (Topic t : topics.values())
            if (t.partitions > 0) partitions.put(t.name, t.partitions);
        return image(partitions, name -> topics.get(name).id);
    }

    private ObjectNode line(String name, Map<String, Map<Uuid, Set<Integer>>> gets) {
        ObjectNode line = Json.object().put("case", name);
        ArrayNode list = line.putArray("topics");
        Map<Uuid, Integer> numbers = new HashMap<>();
        Map<String, Integer> numberOf = new HashMap<>();
        for (Topic t : topics.values()) {
            numberOf.put(t.name, numbers.size());
            numbers.put(t.id, numbers.size());
            list.addArray().add(t.name).add(t.id.toString()).add(t.partitions);
        }
        for (Map<Uuid, Set<Integer>> of : had.values())
            for (Uuid id : of.keySet())
                if (numbers.putIfAbsent(id, numbers.size()) == null) list.addArray().add(names.get(id)).add(id.toString()).add(0);
        ArrayNode all = line.putArray("members");
        for (AssignorGroup.Member m : new TreeMap<>(members).values()) {
            ObjectNode out = all.addObject().put("id", m.id());
            if (m.instance() != null) out.put("instance", m.instance());
            if (!m.rack().isEmpty()) out.put("rack", m.rack());
            if (m.regex()) out.put("regex", true);
            out.put("topics", ranges(m.topics().stream().map(numberOf::get).toList()));
            out.put("had", partitions(had.getOrDefault(m.id(), Map.of()), numbers)).put("gets", partitions(gets.get(m.id()), numbers));
        }
        return line;
    }

    private static String partitions(Map<Uuid, Set<Integer>> assignment, Map<Uuid, Integer> numbers) {
        Map<Integer, String> out = new TreeMap<>();
        assignment.forEach((id, set) -> {
            if (!set.isEmpty()) out.put(numbers.get(id), numbers.get(id) + ":" + ranges(set));
        });
        return String.join(" ", out.values());
    }

    static String ranges(Collection<Integer> numbers) {
        StringBuilder out = new StringBuilder();
        TreeSet<Integer> left = new TreeSet<>(numbers);
        while (!left.isEmpty()) {
            int first = left.pollFirst(), last = first;
            while (left.remove(last + 1)) last++;
            out.append(out.isEmpty() ? "" : ",").append(first).append(last > first ? "-" + last : "");
        }
        return out.toString();
    }
}
