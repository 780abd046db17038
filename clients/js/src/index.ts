export { BlockDb, type Options } from "./client.js";
export type { Bytes } from "./codec.js";
export type { Change, Entry, Proof } from "./entry.js";
export {
  BlockDbError,
  LedgerConflictError,
  MalformedAnswerError,
  OutcomeUnknownError,
  RefusedError,
  StaleCheckpointError,
  UnprovedError,
  UnreachableError,
} from "./errors.js";
export type { CallOptions } from "./http.js";
export type { ProofOptions } from "./proved.js";
export type {
  At,
  FindOptions,
  GetOptions,
  Group,
  GroupOptions,
  ListOptions,
  ReadOptions,
  ScanOptions,
} from "./reads.js";
export { quote } from "./reads.js";
export type { Transaction, TransactOptions } from "./transaction.js";
export type { Bundle, Checkpoint, CheckpointStore } from "./trust.js";
export type { WatchOptions } from "./watch.js";
export type { Commit, Condition, Operation, PutOptions, Table, WriteOptions } from "./writes.js";
