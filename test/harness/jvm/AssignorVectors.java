import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;

/**
 * What the assignors of a release give to the members of groups that change at random, from one assignment to the next.
 *
 *   java AssignorVectors OUT_DIRECTORY
 */
public class AssignorVectors {
    /** Changes of one group: later assignments start from what earlier ones left. */
    private static final int STEPS = 6;
    private static final int STORIES = 60;

    public static void main(String[] args) throws Exception {
        write(Path.of(args[0], "consumer.jsonl.gz"), ConsumerAssignors::new, "uniform", "range");
        write(Path.of(args[0], "classic.jsonl.gz"), ClassicAssignors::new, "range", "roundrobin", "sticky", "cooperative-sticky");
        write(Path.of(args[0], "share.jsonl.gz"), name -> new ShareAssignors(), "simple");
        List<ObjectNode> streams = new ArrayList<>();
        for (int seed = 0; seed < STORIES; seed++) {
            StreamsStory story = new StreamsStory(new Random(seed));
            for (int step = 0; step < STEPS; step++) streams.add(story.next("sticky " + seed + "." + step, step == 0));
        }
        Json.writePacked(Path.of(args[0], "streams.jsonl.gz"), streams);
    }

    private static void write(Path file, Function<String, AssignorGroup> group, String... assignors) throws IOException {
        List<ObjectNode> lines = new ArrayList<>();
        for (String assignor : assignors)
            for (int seed = 0; seed < STORIES; seed++) {
                AssignorStory story = new AssignorStory(new Random(seed), group.apply(assignor), seed % 20 == 19);
                for (int step = 0; step < STEPS; step++) lines.add(story.next(assignor + " " + seed + "." + step));
            }
        Json.writePacked(file, lines);
    }
}
