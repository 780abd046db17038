/** What the listeners of all protocols share. */
@NullMarked
package io.blockdb.server.net;

import org.jspecify.annotations.NullMarked;
