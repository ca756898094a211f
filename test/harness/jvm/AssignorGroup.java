import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;

/** A group as Kafka's own classes keep it, with the assignor that is asked. */
interface AssignorGroup {
    /** @param instance null for a dynamic member
     *  @param rack empty for none
     *  @param regex whether the member subscribes by a regular expression, which resolves to the topics */
    record Member(String id, String instance, String rack, List<String> topics, boolean regex) { }

    /** Adds a member or changes its subscription. */
    void put(Member member);

    void remove(String memberId);

    /** Assigns anew, and keeps the assignment for the next time. */
    Map<String, Map<Uuid, Set<Integer>>> assign(MetadataImage image);
}
