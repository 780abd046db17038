/** One server and a cluster beside etcd and Redis, as processes on the loopback. */
@NullMarked
package io.blockdb.bench.servers;

import org.jspecify.annotations.NullMarked;
