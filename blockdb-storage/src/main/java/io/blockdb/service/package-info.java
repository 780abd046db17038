/**
 * The database as every face sees it, wherever its keys are. One ledger is the case of one shard. This package is not
 * API.
 */
@NullMarked
package io.blockdb.service;

import org.jspecify.annotations.NullMarked;
