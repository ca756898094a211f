import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.KRaftCoordinatorMetadataImage;
import org.apache.kafka.coordinator.group.api.assignor.ConsumerGroupPartitionAssignor;
import org.apache.kafka.coordinator.group.assignor.RangeAssignor;
import org.apache.kafka.coordinator.group.assignor.UniformAssignor;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.modern.Assignment;
import org.apache.kafka.coordinator.group.modern.TargetAssignmentBuilder.ConsumerTargetAssignmentBuilder;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroup;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroupMember;
import org.apache.kafka.coordinator.group.modern.consumer.ResolvedRegularExpression;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.timeline.SnapshotRegistry;

/** A consumer group (KIP-848): the coordinator's own group, builder and records, so that collections have the order that they have there. */
final class ConsumerAssignors implements AssignorGroup {
    private static final String REGEX = ".*";

    private final ConsumerGroupPartitionAssignor assignor;
    private final ConsumerGroup group = new ConsumerGroup(new LogContext(), new SnapshotRegistry(new LogContext()), "g");

    ConsumerAssignors(String assignor) {
        this.assignor = assignor.equals("range") ? new RangeAssignor() : new UniformAssignor();
    }

    @Override
    public void put(Member m) {
        if (m.regex()) group.updateResolvedRegularExpression(REGEX, new ResolvedRegularExpression(new HashSet<>(m.topics()), 1, 1));
        group.updateMember(new ConsumerGroupMember.Builder(m.id()).setInstanceId(m.instance()).setRackId(m.rack())
            .setSubscribedTopicNames(m.regex() ? List.of() : m.topics()).setSubscribedTopicRegex(m.regex() ? REGEX : "").build());
    }

    @Override
    public void remove(String memberId) {
        group.removeMember(memberId);
        group.removeTargetAssignment(memberId);
    }

    @Override
    public Map<String, Map<Uuid, Set<Integer>>> assign(MetadataImage image) {
        var result = new ConsumerTargetAssignmentBuilder("g", 1, assignor).withTime(Time.SYSTEM).withMembers(group.members())
            .withSubscriptionType(group.subscriptionType()).withTargetAssignment(group.targetAssignment())
            .withInvertedTargetAssignment(group.invertedTargetAssignment()).withMetadataImage(new KRaftCoordinatorMetadataImage(image))
            .withResolvedRegularExpressions(group.resolvedRegularExpressions()).build();
        result.records().forEach(this::replay);
        Map<String, Map<Uuid, Set<Integer>>> out = new HashMap<>();
        group.members().keySet().forEach(id -> out.put(id, group.targetAssignment(id).partitions()));
        return out;
    }

    private void replay(CoordinatorRecord record) {
        if (record.key() instanceof ConsumerGroupTargetAssignmentMemberKey key)
            group.updateTargetAssignment(key.memberId(), Assignment.fromRecord((ConsumerGroupTargetAssignmentMemberValue) record.value().message()));
    }
}
