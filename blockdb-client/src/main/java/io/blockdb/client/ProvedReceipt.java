package io.blockdb.client;

import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.Receipt;

/**
 * A receipt (inclusion proof) that has passed all checks: it is for the requested entry, and its checkpoint is signed
 * by the verifier keys and extends the remembered one.
 *
 * @param receipt the receipt itself. Save its {@link Receipt#toJson}, and anybody can check it later
 * @param entry the entry that the receipt proves; {@link ProvedEntry} describes what remains unproved
 */
public record ProvedReceipt(Receipt receipt, ProvedEntry entry) {}
