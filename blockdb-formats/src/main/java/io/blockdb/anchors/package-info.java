/** What anchors have accepted, for the server that sends it and the command line that audits it. It is not API. */
@NullMarked
package io.blockdb.anchors;

import org.jspecify.annotations.NullMarked;
