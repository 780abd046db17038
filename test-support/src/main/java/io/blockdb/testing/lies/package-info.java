/**
 * A server that lies to a verifier. {@link io.blockdb.testing.lies.LyingProxy} records the honest exchanges of one call,
 * and {@link io.blockdb.testing.lies.LieGenerator} makes lies from them. Neither knows what a route or a field means, so
 * new ones get their lies without a change here.
 */
@NullMarked
package io.blockdb.testing.lies;

import org.jspecify.annotations.NullMarked;
