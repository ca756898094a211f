import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.KRaftCoordinatorMetadataImage;
import org.apache.kafka.coordinator.group.assignor.SimpleAssignor;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.modern.Assignment;
import org.apache.kafka.coordinator.group.modern.TargetAssignmentBuilder.ShareTargetAssignmentBuilder;
import org.apache.kafka.coordinator.group.modern.share.ShareGroup;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupMember;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.timeline.SnapshotRegistry;

/** A share group (KIP-932), all of whose partitions have a share state. */
final class ShareAssignors implements AssignorGroup {
    private final ShareGroup group = new ShareGroup(new SnapshotRegistry(new LogContext()), "g");

    @Override
    public void put(Member m) {
        group.updateMember(new ShareGroupMember.Builder(m.id()).setRackId(m.rack()).setSubscribedTopicNames(m.topics()).build());
    }

    @Override
    public void remove(String memberId) {
        group.removeMember(memberId);
        group.removeTargetAssignment(memberId);
    }

    @Override
    public Map<String, Map<Uuid, Set<Integer>>> assign(MetadataImage image) {
        Map<Uuid, Set<Integer>> initialized = image.topics().topicsById().values().stream().collect(Collectors.toMap(TopicImage::id,
            t -> IntStream.range(0, t.partitions().size()).boxed().collect(Collectors.toSet())));
        var result = new ShareTargetAssignmentBuilder("g", 1, new SimpleAssignor()).withTime(Time.SYSTEM).withMembers(group.members())
            .withSubscriptionType(group.subscriptionType()).withTargetAssignment(group.targetAssignment())
            .withInvertedTargetAssignment(group.invertedTargetAssignment()).withMetadataImage(new KRaftCoordinatorMetadataImage(image))
            .withTopicAssignablePartitionsMap(initialized).build();
        result.records().forEach(this::replay);
        Map<String, Map<Uuid, Set<Integer>>> out = new HashMap<>();
        group.members().keySet().forEach(id -> out.put(id, group.targetAssignment(id).partitions()));
        return out;
    }

    private void replay(CoordinatorRecord record) {
        if (record.key() instanceof ShareGroupTargetAssignmentMemberKey key)
            group.updateTargetAssignment(key.memberId(), Assignment.fromRecord((ShareGroupTargetAssignmentMemberValue) record.value().message()));
    }
}
