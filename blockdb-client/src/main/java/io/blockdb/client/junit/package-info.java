/** Real servers for the tests of an application. This package needs JUnit 5, which the client does not bring. */
@NullMarked
package io.blockdb.client.junit;

import org.jspecify.annotations.NullMarked;
