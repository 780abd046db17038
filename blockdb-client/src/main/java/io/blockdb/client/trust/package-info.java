/**
 * The rule for verified calls (docs/audit/verified.md), for the Java client and the command line. It derives each
 * answer from the question and from the evidence of a {@link io.blockdb.client.trust.UntrustedEvidenceSource}. This
 * package is not API. It uses the values and exceptions of {@code io.blockdb.client}, and not its transport.
 */
@NullMarked
package io.blockdb.client.trust;

import org.jspecify.annotations.NullMarked;
