/** Reads certificates and private keys in PEM, for the server and the command line. This package is not API. */
@NullMarked
package io.blockdb.tls;

import org.jspecify.annotations.NullMarked;
