// Ports for servers that must know theirs before they start. The rules are those of Ports.java in test-support.

import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";

/**
 * The system gives out no port of this range. The UDP port of the same number tells other tests that it is taken.
 *
 * @returns {Promise<number>}
 */
export async function reservePort() {
  for (;;) {
    const port = randomInt(10_000, 30_000);
    try {
      await once(createSocket("udp4").unref().bind(port, "127.0.0.1"), "listening");
      const server = createServer().listen(port, "127.0.0.1");
      await once(server, "listening");
      await once(server.close(), "close");
      return port;
    } catch (error) {
      if (/** @type {NodeJS.ErrnoException} */ (error).code !== "EADDRINUSE") {
        throw error;
      }
    }
  }
}
