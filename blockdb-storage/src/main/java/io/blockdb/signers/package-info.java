/**
 * Signs with keys outside the process: in Vault, or through a command. {@link io.blockdb.signers.Signers} makes both.
 */
@NullMarked
package io.blockdb.signers;

import org.jspecify.annotations.NullMarked;
