/** Reports, activity, erasures, keys and members for all faces. Each method checks the rights of its caller. */
@NullMarked
package io.blockdb.server.admin;

import org.jspecify.annotations.NullMarked;
