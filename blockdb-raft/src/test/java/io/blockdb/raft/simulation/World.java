package io.blockdb.raft.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One history: the machines, the clock, and the choice of what happens next. */
final class World {
    private static final int STEPS = 250;
    private static final int DEPTH_MAX = 3;
    private static final long STEP_MICROS = 200_000;
    private static final long TURN_MICROS = 3_000_000;

    final Random random;
    final Regression regression;
    final List<Machine> machines = new ArrayList<>();
    final List<ModelLog> logs = new ArrayList<>();
    final Invariants invariants = new Invariants(this);
    final Operator operator = new Operator(this);
    long micros;

    /** If it is positive, a server crashes at that place from now. */
    long placesUntilCrash;

    private final List<Runnable> lateMessages = new ArrayList<>();
    private final List<Object[]> trace = new ArrayList<>();
    private boolean faulty;
    private int crashOneIn;
    private int lossOneIn;
    private int depth;
    private int numbers;

    /** A failure that the simulation has made. There are too many of them for stack traces. */
    static final class Fault extends IOException {
        Fault(String message) {
            super(message);
        }

        @Override
        public synchronized Throwable fillInStackTrace() {
            return this;
        }
    }

    interface Work {
        void run() throws IOException;
    }

    World(long seed, Regression regression) {
        // Neighbouring seeds of Random begin alike.
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.regression = regression;
    }

    /** Runs a history with faults, and then lets it end well. Each has its own rates, so that some get far. */
    void run() throws IOException {
        crashOneIn = any(List.of(60, 200, 1_000));
        lossOneIn = any(List.of(8, 30, 200));
        operator.form(any(List.of(1, 2, 3, 3, 3, 3, 4, 5)));
        if (random.nextBoolean()) {
            operator.settle();
        }
        faulty = true;
        for (int i = 0; i < STEPS; i++) {
            step();
        }
        faulty = false;
        machines.forEach(machine -> machine.cutOff = false);
        expireMessages();
        trace("the faults end");
        operator.settle();
    }

    private void step() throws IOException {
        micros += STEP_MICROS;
        Machine machine = any(machines);
        int choice = random.nextInt(100);
        if (choice < 4) {
            operator.act();
        } else if (choice < 5 || (machine.cutOff && choice < 20)) {
            machine.cutOff = !machine.cutOff;
            trace(machine, machine.cutOff ? "is cut off" : "is connected");
        } else if (choice < 7) {
            machine.stop();
        } else if (choice < 12 && !lateMessages.isEmpty()) {
            lateMessages.remove(random.nextInt(lateMessages.size())).run();
        } else if (machine.server == null && choice < 60) {
            machine.start();
        } else if (machine.runs() && choice < 60) {
            machine.server.round();
        } else if (machine.runs() && (choice < 85 || !write(machine))) {
            machine.server.group.tick();
        }
        invariants.check();
    }

    /** Returns whether a machine acknowledges a client's write. */
    boolean write(Machine machine) {
        boolean acknowledged = machine.serves() && machine.server.group.leads() && machine.server.group.write();
        if (acknowledged) {
            invariants.acknowledged(machine.ledger);
        }
        return acknowledged;
    }

    /** Sometimes runs other events, while the caller waits. */
    void interleave() {
        if (depth < DEPTH_MAX && strikes(12 << (2 * depth))) {
            depth++;
            try {
                for (int left = random.nextInt(10); left >= 0; left--) {
                    step();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            depth--;
        }
    }

    /** Seconds pass, in which each server that runs has a turn. */
    void letAllAct() throws IOException {
        micros += TURN_MICROS;
        for (Machine machine : List.copyOf(machines)) {
            if (machine.runs()) {
                machine.server.group.tick();
                machine.server.round();
                invariants.check();
            }
        }
    }

    // ---- The network

    Server reach(Server caller, String address) {
        for (Machine machine : machines) {
            if (machine.address.equals(address) && machine.runs()) {
                return caller.alive && machine.cutOff == caller.machine.cutOff ? machine.server : null;
            }
        }
        return null;
    }

    boolean losesMessage() {
        return strikes(lossOneIn);
    }

    /** A connection ends with its process, so the message reaches that process or nobody. */
    void deliverLater(Server receiver, ModelCalls.Handler<?> message) {
        lateMessages.add(() -> {
            if (receiver.alive) {
                trace(receiver, "gets a late message");
                attempt(() -> message.handle(receiver));
            }
        });
    }

    /** Each call has a deadline. The simulation assumes that it ends before the operator's next command. */
    void expireMessages() {
        lateMessages.clear();
    }

    // ---- Choices

    boolean isFaulty() {
        return faulty || placesUntilCrash > 0;
    }

    boolean strikes(int oneIn) {
        return faulty && random.nextInt(oneIn) == 0;
    }

    boolean crashesNow() {
        return --placesUntilCrash == 0 || strikes(crashOneIn);
    }

    <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    int nextNumber() {
        return ++numbers;
    }

    /** Does what is allowed to fail. */
    void attempt(Work work) {
        try {
            work.run();
        } catch (IOException e) {
            trace("  fails:", e.getMessage());
        }
    }

    /** Only a history that fails pays for the text. A machine may move, so its address is taken now. */
    void trace(Object... words) {
        for (int i = 0; i < words.length; i++) {
            words[i] = words[i] instanceof Machine machine ? machine.address : words[i];
        }
        trace.add(words);
    }

    String story() {
        return trace.stream()
                .map(words -> Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")))
                .collect(Collectors.joining("\n"));
    }
}
