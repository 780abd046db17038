package io.blockdb.raft.rules;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A scenario with its faults, such as {@code write+hold:log-sync@f1#1+kill:append@f2#2}. */
record Case(Scenario scenario, List<Fault> faults) {
    static Case parse(String text) {
        String[] parts = text.split("\\+");
        return new Case(
                Scenario.parse(parts[0]),
                Arrays.stream(parts).skip(1).map(Fault::parse).toList());
    }

    Case with(Fault fault) {
        return new Case(
                scenario, Stream.concat(faults.stream(), Stream.of(fault)).toList());
    }

    @Override
    public String toString() {
        return scenario + faults.stream().map(fault -> "+" + fault).collect(Collectors.joining());
    }
}
