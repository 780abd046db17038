package io.blockdb.evidence;

import static io.blockdb.evidence.EvidencePartChecker.require;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.CheckpointVerifier.RetiredKeyPolicy;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Signer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/**
 * Checks the data of an evidence file offline, as docs/internals/proof-files.md specifies, and rejects a file that is
 * forged or inconsistent. It needs only the public keys, and uses no I/O and no clock. {@link Verdict} rates what a
 * valid file proves.
 *
 * <p>Threading: thread-safe.
 */
public final class EvidenceChecker {
    private EvidenceChecker() {}

    /**
     * Wraps a policy for retired keys, and records whether a consistency proof was missing between a checkpoint and the
     * tree at which its key was retired.
     */
    private static final class KeyLinks implements RetiredKeyPolicy {
        private final RetiredKeyPolicy proofs;
        private boolean missing;

        KeyLinks(RetiredKeyPolicy proofs) {
            this.proofs = proofs;
        }

        @Override
        public boolean leadsTo(Checkpoint checkpoint, KeyEnd end) throws ProofException {
            boolean leads = proofs.leadsTo(checkpoint, end);
            missing |= !leads;
            return leads;
        }

        @Override
        public void unproved(Checkpoint checkpoint, String reason) {
            // Accept the checkpoint, because the verdict accounts for the doubt. It reports a missing consistency
            // proof. A checkpoint's extension line supports only signed claims, and those name the retired key.
        }
    }

    /**
     * Checks the data against trusted signers, and returns its verified contents.
     *
     * @param threshold how many signers must have signed the checkpoints. A seal always has one signature
     * @throws MalformedException if the data is in a newer format
     * @throws ProofException if the data is not valid
     */
    public static Evidence check(String data, List<Signer> signers, int threshold)
            throws MalformedException, ProofException {
        return check(data, new Keyring(signers, threshold));
    }

    /**
     * Checks the data against a keyring, which may come from a key list. No consistency proofs for retired keys are
     * available, so a file that needs such a key is {@link Evidence#unlinked}.
     */
    public static Evidence check(String data, Keyring keyring) throws MalformedException, ProofException {
        return check(data, keyring, (checkpoint, end) -> false);
    }

    /**
     * Checks the data against a keyring, with consistency proofs for checkpoints that retired keys have signed.
     *
     * @param proofs supplies those proofs; only its {@code leadsTo} method is called. A missing proof makes the result
     *     {@link Evidence#unlinked}
     */
    public static Evidence check(String data, Keyring keys, RetiredKeyPolicy proofs)
            throws MalformedException, ProofException {
        KeyLinks links = new KeyLinks(proofs);
        Keyring keyring = keys.forThePast(links);
        // Allow only printable ASCII without '<'. Otherwise whoever holds the signing key could sign markup that
        // escapes from the HTML data block.
        require(
                data.chars().allMatch(c -> c == '\n' || (c >= ' ' && c <= '~' && c != '<')),
                "the data has a character that it must not have");
        List<Evidence.Part> parts = new ArrayList<>();
        try {
            for (Iterator<String> lines = data.lines().iterator(); lines.hasNext(); ) {
                parts.add(new EvidencePartChecker(lines, keyring).check());
            }
        } catch (MalformedException e) {
            throw tooNewOrInvalid(e);
        }
        require(!parts.isEmpty(), "the file has no data");
        Evidence.Beginning first = parts.get(0).beginning();
        int needed = first.selection().oneKey() ? 1 : first.shards();
        require(parts.size() == needed, "the file has the records of " + parts.size() + " ledgers, not " + needed);
        for (int i = 0; i < parts.size(); i++) {
            Evidence.Beginning other = parts.get(i).beginning();
            require(
                    other.selection().isSame(first.selection())
                            && Objects.equals(other.question(), first.question())
                            && Objects.equals(
                                    parts.get(i).recording(), parts.get(0).recording())
                            && Objects.equals(
                                    parts.get(i).layout(), parts.get(0).layout())
                            && other.shards() == first.shards()
                            && other.values() == first.values()
                            && other.made() == first.made()
                            && other.page().equals(first.page())
                            && (first.selection().oneKey() || other.shard() == i),
                    "the parts of the file do not belong together");
        }
        long ledgers = parts.stream()
                .map(part -> part.beginning().head().origin().ledgerId())
                .distinct()
                .count();
        require(ledgers == needed, "the parts of the file do not belong together");
        Evidence evidence = new Evidence(first.selection(), parts, links.missing);
        if (first.question() != null) {
            // The file must cover every ledger of the keyring. Otherwise one shard could pose as the whole database by
            // omitting its layout.
            require(
                    keyring.ledgers().size() == needed,
                    "the keys are those of " + keyring.ledgers().size() + " ledgers, but the file has " + needed
                            + ": a shard is missing, or some keys belong to another database");
        }
        return evidence;
    }

    /** Checks the data against the keys that the file itself lists. This detects corruption, but not forgery. */
    public static Evidence checkWithOwnKeys(String data) throws MalformedException, ProofException {
        List<Signer> signers = new ArrayList<>();
        try {
            for (String line :
                    data.lines().filter(EvidencePartChecker::isBeginning).toList()) {
                EvidencePartChecker.beginning(line).keys().forEach(key -> signers.add(Signer.of(key)));
            }
            return check(data, signers, 1);
        } catch (IllegalArgumentException e) {
            throw new ProofException(ProofException.Step.FORM, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Rethrows a parse error that is caused by a newer format. Converts any other parse error into a
     * {@link ProofException}, because a line that cannot be parsed must have been changed after it was signed.
     */
    private static ProofException tooNewOrInvalid(MalformedException problem) throws MalformedException {
        if (problem.isTooNew()) {
            throw problem;
        }
        return new ProofException(ProofException.Step.FORM, "the data was changed: " + problem.getMessage());
    }
}
