package io.blockdb.raft;

import io.blockdb.raft.group.MemberConfigs;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A member in a process of its own, which can be killed. It prints a line once it has started, and ends when its input does. */
public final class MemberProcess {
    private MemberProcess() {}

    /** Arguments: name, port, directory, and the addresses of the other members. */
    public static void main(String[] arguments) throws IOException {
        PrintStream parent = System.out;
        System.setOut(new PrintStream(OutputStream.nullOutputStream())); // Nobody reads the log.
        int port = Integer.parseInt(arguments[1]);
        RaftMember.start(MemberConfigs.of(
                arguments[0],
                "127.0.0.1",
                port,
                "127.0.0.1:" + port,
                "",
                List.of(arguments).subList(3, arguments.length),
                false,
                Duration.ofMillis(500),
                Path.of(arguments[2]),
                Members.OPTIONS));
        parent.println();
        while (System.in.read() >= 0) {
            // Only the end matters.
        }
        Runtime.getRuntime().halt(0);
    }
}
