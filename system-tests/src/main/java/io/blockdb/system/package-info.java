/**
 * Tests of the whole product. The module has no main code, and its test packages are:
 *
 * <ul>
 *   <li>launch, server, cluster, backup: the packaged programs under load, faults and restores;
 *   <li>upgrade, years: data and clusters of earlier releases;
 *   <li>postgres, outbox: change data capture, the mirror and the outbox, against real databases;
 *   <li>contract: behaviour that every store or interface must share;
 *   <li>conformance, verdict: the verifiers of all languages against a lying server and forged files;
 *   <li>manual: the examples and links of the documents, and the deployment files;
 *   <li>fixtures: what several of these packages use.
 * </ul>
 */
package io.blockdb.system;
