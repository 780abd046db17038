/** What all commands share: their base class, the session, and the common options. */
@NullMarked
package io.blockdb.cli.options;

import org.jspecify.annotations.NullMarked;
