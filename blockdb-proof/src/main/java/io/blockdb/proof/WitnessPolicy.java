package io.blockdb.proof;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Specifies which witnesses must have cosigned a checkpoint (LEDGER.md, section Witnesses and timestamps). Cosignatures
 * are checked in addition to the ledger's own signatures, and never replace them.
 *
 * <p>Immutable and thread-safe.
 */
public final class WitnessPolicy {
    private static final String NONE = "none";

    private final List<NoteKey> logs = new ArrayList<>();
    private final Map<String, NoteKey> witnesses = new LinkedHashMap<>();

    /**
     * The groups by name, in definition order. A group is defined after its members, so one pass in this order
     * evaluates all groups.
     */
    private final Map<String, Group> groups = new LinkedHashMap<>();

    private @Nullable Group quorum;

    private record Group(int needed, List<String> members) {
        boolean isMetBy(Set<String> met) {
            return members.stream().filter(met::contains).count() >= needed;
        }
    }

    private WitnessPolicy() {}

    /**
     * Parses a C2SP tlog-policy, or a list of witness keys separated by white space. With such a list, every listed
     * witness must have cosigned. A key of an unknown type, such as ML-DSA, counts as not having signed.
     *
     * @throws MalformedException if the text is neither a policy nor a list of keys; the message names the line
     */
    public static WitnessPolicy parse(String text) throws MalformedException {
        List<List<String>> lines = text.replaceFirst("^\uFEFF", "")
                .lines()
                .map(line -> line.replaceFirst("(^|[ \t])#.*", "").trim())
                .map(line -> line.isEmpty() ? List.<String>of() : List.of(line.split("[ \t]+", -1)))
                .toList();
        boolean plain = lines.stream().flatMap(List::stream).allMatch(word -> word.contains("+"));
        WitnessPolicy policy = new WitnessPolicy();
        for (int i = 0; i < lines.size(); i++) {
            try {
                if (plain) {
                    for (String key : lines.get(i)) {
                        policy.addWitness(key, key);
                    }
                } else if (!lines.get(i).isEmpty()) {
                    policy.add(lines.get(i));
                }
            } catch (MalformedException e) {
                throw new MalformedException("line " + (i + 1) + " of the witness policy: " + e.getMessage());
            }
        }
        if (plain && !policy.witnesses.isEmpty()) {
            policy.quorum = new Group(policy.witnesses.size(), List.copyOf(policy.witnesses.keySet()));
        }
        if (policy.quorum == null) {
            throw new MalformedException("the witness policy has no line 'quorum NAME', and is no list of keys");
        }
        return policy;
    }

    private void add(List<String> words) throws MalformedException {
        String kind = words.get(0);
        int count = words.size();
        if (kind.equals("log") && (count == 2 || count == 3)) {
            logs.add(NoteKey.ofPolicy(words.get(1), NoteKey.LOG));
        } else if (kind.equals("witness") && (count == 3 || count == 4)) {
            addWitness(words.get(1), words.get(2));
        } else if (kind.equals("group") && count >= 4) {
            addGroup(words.get(1), words.get(2), words.subList(3, count));
        } else if (kind.equals("quorum") && count == 2 && quorum == null) {
            quorum = words.get(1).equals(NONE) ? new Group(0, List.of()) : new Group(1, List.of(known(words.get(1))));
        } else {
            throw new MalformedException("expected 'log KEY', 'witness NAME KEY [URL]', 'group NAME K|any|all"
                    + " MEMBERS' or one 'quorum NAME'");
        }
    }

    private void addWitness(String name, String text) throws MalformedException {
        NoteKey key = NoteKey.ofPolicy(text, NoteKey.WITNESS);
        if (witnesses.values().stream().anyMatch(key::hasSameHolder)) {
            throw new MalformedException("the key of '" + key.name() + "' is listed twice, and would count twice");
        }
        witnesses.put(unused(name), key);
    }

    private void addGroup(String name, String threshold, List<String> members) throws MalformedException {
        Set<String> taken = new HashSet<>();
        groups.values().forEach(group -> taken.addAll(group.members()));
        for (String member : members) {
            if (!taken.add(known(member))) {
                throw new MalformedException("'" + member + "' is a member twice, and would count twice");
            }
        }
        int needed = switch (threshold) {
            case "any" -> 1;
            case "all" -> members.size();
            default -> threshold.matches("[0-9]{1,6}") ? Integer.parseInt(threshold) : 0;
        };
        if (needed < 1 || needed > members.size()) {
            throw new MalformedException(
                    "expected any, all or a number from 1 to " + members.size() + ", found '" + threshold + "'");
        }
        groups.put(unused(name), new Group(needed, members));
    }

    private String known(String name) throws MalformedException {
        if (!witnesses.containsKey(name) && !groups.containsKey(name)) {
            throw new MalformedException("no earlier line defines '" + name + "'");
        }
        return name;
    }

    private String unused(String name) throws MalformedException {
        if (name.equals(NONE) || witnesses.containsKey(name) || groups.containsKey(name)) {
            throw new MalformedException("the name '" + name + "' is taken");
        }
        return name;
    }

    /**
     * Checks that a quorum of the policy's witnesses has cosigned the checkpoint. If the policy names logs, one of
     * those must have signed as well.
     *
     * @return the cosignatures of the policy's witnesses, in the order of the policy
     * @throws ProofException if too few witnesses have cosigned, or a signature by one of the policy's keys is invalid
     */
    public List<Cosignature> verify(Checkpoint checkpoint) throws ProofException {
        SignedNote note = checkpoint.signedNote();
        boolean logged = logs.isEmpty();
        for (NoteKey log : logs) {
            logged |= log.name().equals(note.origin()) && log.lineIn(note) != null;
        }
        if (!logged) {
            throw new ProofException(ProofException.Step.WITNESSES, "no log of the policy has signed the checkpoint");
        }
        List<Cosignature> found = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        Set<String> met = new HashSet<>();
        for (Map.Entry<String, NoteKey> witness : witnesses.entrySet()) {
            NoteKey key = witness.getValue();
            SignedNote.Line line = key.lineIn(note);
            if (line == null) {
                missing.add(key.name() + (key.hasKnownType() ? "" : " (unknown key type)"));
            } else {
                met.add(witness.getKey());
                found.add(new Cosignature(line.name(), Instant.ofEpochSecond(NoteKey.seconds(line))));
            }
        }
        groups.forEach((name, group) -> {
            if (group.isMetBy(met)) {
                met.add(name);
            }
        });
        if (quorum == null || !quorum.isMetBy(met)) {
            throw new ProofException(
                    ProofException.Step.WITNESSES,
                    "too few witnesses have cosigned the checkpoint; missing: " + String.join(", ", missing));
        }
        return List.copyOf(found);
    }
}
