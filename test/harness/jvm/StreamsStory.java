import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.KRaftCoordinatorMetadataImage;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyValue.Subtopology;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyValue.TopicInfo;
import org.apache.kafka.coordinator.group.streams.MemberTaskOffsets;
import org.apache.kafka.coordinator.group.streams.StreamsGroup;
import org.apache.kafka.coordinator.group.streams.StreamsGroupMember;
import org.apache.kafka.coordinator.group.streams.StreamsTopology;
import org.apache.kafka.coordinator.group.streams.TargetAssignmentBuilder;
import org.apache.kafka.coordinator.group.streams.TasksTuple;
import org.apache.kafka.coordinator.group.streams.TasksTupleWithEpochs;
import org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor;
import org.apache.kafka.coordinator.group.streams.topics.InternalTopicManager;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * A streams group (KIP-1071) whose topics and members change at random. Each subtopology N reads topic sN, and maybe writes to rM, which
 * subtopology M reads as well; a stateful one has the changelog cN. A line is what there was before an assignment, and what it gave:
 *
 *   topics          partitions by name, of those that exist
 *   subtopologies   "rM" that each writes to, or "", and whether it is stateful
 *   members         id, process, and the active and standby tasks that they had and get, as "subtopology:partition,first-last"
 */
final class StreamsStory {
    private static final LogContext LOG = new LogContext();

    private record Part(String sink, boolean stateful) { }

    private final Random random;
    private final StreamsGroup group = new StreamsGroup(LOG, new SnapshotRegistry(LOG), "g");
    private final List<Part> parts = new ArrayList<>();
    private final Map<String, Integer> topics = new TreeMap<>();
    private final int standby;

    StreamsStory(Random random) {
        this.random = random;
        this.standby = random.nextInt(3);
        int count = 1 + random.nextInt(4);
        for (int i = 0; i < count; i++) {
            parts.add(new Part(i + 1 < count && random.nextBoolean() ? "r" + (i + 1) : "", random.nextBoolean()));
            topics.put("s" + i, 1 + random.nextInt(12));
        }
        follow();
        for (int i = 1 + random.nextInt(random.nextInt(10) == 0 ? 40 : 8); i > 0; i--) join();
    }

    /** Gives internal topics the partitions that they are to have. */
    private void follow() {
        for (int i = 0; i < parts.size(); i++) {
            int tasks = Math.max(topics.getOrDefault("s" + i, 0), topics.getOrDefault("r" + i, 0));
            if (!parts.get(i).sink.isEmpty()) topics.put(parts.get(i).sink, tasks);
            if (parts.get(i).stateful) topics.put("c" + i, tasks);
        }
    }

    private void join() {
        String id = Long.toString(random.nextLong() >>> 16, 36);
        group.updateMember(StreamsGroupMember.Builder.withDefaults(id).setProcessId("p" + random.nextInt(6)).build());
    }

    private void change() {
        for (int i = 1 + random.nextInt(2); i > 0; i--)
            switch (random.nextInt(6)) {
                case 0, 1 -> topics.computeIfPresent("s" + random.nextInt(parts.size()), (name, n) -> n + 1 + random.nextInt(4));
                case 2, 3 -> join();
                case 4 -> leave();
                default -> { }
            }
        if (random.nextInt(6) > 0) follow();
    }

    private void leave() {
        List<String> ids = new ArrayList<>(group.members().keySet());
        if (ids.size() > 1) group.removeMember(ids.get(random.nextInt(ids.size())));
    }

    ObjectNode next(String name, boolean first) {
        if (!first) change();
        ObjectNode line = Json.object().put("case", name).put("standby", standby);
        line.set("topics", Json.MAPPER.valueToTree(topics));
        ArrayNode list = line.putArray("subtopologies");
        for (Part p : parts) list.addArray().add(p.sink).add(p.stateful);
        ArrayNode members = line.putArray("members");
        Map<String, TasksTuple> gets = assign();
        for (StreamsGroupMember m : new TreeMap<>(group.members()).values()) {
            TasksTuple got = gets.get(m.memberId());
            Map<String, Set<Integer>> had = new HashMap<>();
            m.assignedTasks().activeTasksWithEpochs().forEach((id, tasks) -> had.put(id, tasks.keySet()));
            members.addArray().add(m.memberId()).add(m.processId()).add(tasks(had)).add(tasks(m.assignedTasks().standbyTasks()))
                .add(tasks(got.activeTasks())).add(tasks(got.standbyTasks()));
            group.updateMember(new StreamsGroupMember.Builder(m).setAssignedTasks(owned(got)).build());
        }
        return line;
    }

    private static TasksTupleWithEpochs owned(TasksTuple tasks) {
        Map<String, Map<Integer, Integer>> active = new HashMap<>();
        tasks.activeTasks().forEach((id, partitions) -> partitions.forEach(p -> active.computeIfAbsent(id, x -> new HashMap<>()).put(p, 1)));
        return new TasksTupleWithEpochs(active, tasks.standbyTasks(), Map.of());
    }

    private Map<String, TasksTuple> assign() {
        var image = new KRaftCoordinatorMetadataImage(AssignorStory.image(topics, name -> new Uuid(7, name.hashCode())));
        var topology = InternalTopicManager.configureTopics(LOG.logger(StreamsStory.class), "g", "m", 1, topology(), image, Time.SYSTEM);
        return new TargetAssignmentBuilder("g", 1, new StickyTaskAssignor(), Map.of("num.standby.replicas", "" + standby)).withTime(Time.SYSTEM)
            .withMembers(group.members()).withTaskOffsets(offsets()).withTopology(topology).withMetadataImage(image).build().targetAssignment();
    }

    /** How far members are with the states of their tasks, as they tell the coordinator. */
    private Map<String, MemberTaskOffsets> offsets() {
        Map<String, MemberTaskOffsets> out = new HashMap<>();
        group.members().forEach((id, m) -> {
            Map<String, Map<Integer, Long>> offsets = new HashMap<>();
            m.assignedTasks().activeTasksWithEpochs().forEach((part, tasks) -> report(offsets, part, tasks.keySet(), 100));
            m.assignedTasks().standbyTasks().forEach((part, tasks) -> report(offsets, part, tasks, 99));
            out.put(id, new MemberTaskOffsets(offsets, Map.of()));
        });
        return out;
    }

    private void report(Map<String, Map<Integer, Long>> offsets, String part, Set<Integer> tasks, long offset) {
        if (parts.get(Integer.parseInt(part)).stateful) tasks.forEach(t -> offsets.computeIfAbsent(part, p -> new HashMap<>()).put(t, offset));
    }

    private StreamsTopology topology() {
        Map<String, Subtopology> out = new HashMap<>();
        for (int i = 0; i < parts.size(); i++) {
            Subtopology s = new Subtopology().setSubtopologyId("" + i).setSourceTopics(List.of("s" + i));
            String repartition = "r" + i;
            if (parts.stream().anyMatch(p -> p.sink.equals(repartition))) s.setRepartitionSourceTopics(List.of(new TopicInfo().setName(repartition)));
            if (!parts.get(i).sink.isEmpty()) s.setRepartitionSinkTopics(List.of(parts.get(i).sink));
            if (parts.get(i).stateful) s.setStateChangelogTopics(List.of(new TopicInfo().setName("c" + i)));
            out.put("" + i, s);
        }
        return new StreamsTopology(1, out);
    }

    private static String tasks(Map<String, Set<Integer>> tasks) {
        Map<String, String> out = new TreeMap<>();
        tasks.forEach((id, partitions) -> out.put(id, id + ":" + AssignorStory.ranges(partitions)));
        return String.join(" ", out.values());
    }
}
