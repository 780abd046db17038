// Verifies proofs in the Merkle trees of RFC 9162: inclusion proofs, range proofs for adjacent leaves, and consistency
// proofs.

import { EMPTY_HASH, equal, hex, sha256 } from "./bytes.js";
import { must } from "./refused.js";

/** @param {Uint8Array} data */
export const leafHash = (data) => sha256([0], data);

/**
 * Hashes a node up to the root along a Merkle path (RFC 9162, 2.1.3.2).
 *
 * @param {Uint8Array} node
 * @param {number} index the index of the node in its level
 * @param {number} last the index of the last node in that level
 * @param {Uint8Array[]} path
 * @returns {Promise<{root: Uint8Array, left: Uint8Array[]} | null>} the root, and the siblings that were on the left;
 *     null if the path has the wrong length
 */
async function climb(node, index, last, path) {
  const left = [];
  for (const sibling of path) {
    if (last === 0) {
      return null;
    }
    if (index % 2 === 1 || index === last) {
      left.push(sibling);
      node = await sha256([1], sibling, node);
      while (index % 2 === 0 && index !== 0) {
        [index, last] = [index / 2, Math.floor(last / 2)];
      }
    } else {
      node = await sha256([1], node, sibling);
    }
    [index, last] = [Math.floor(index / 2), Math.floor(last / 2)];
  }
  return last === 0 ? { root: node, left } : null;
}

/**
 * Returns whether `path` is a valid inclusion proof for the leaf hash at `index`, in a tree of `size` leaves with the
 * given root.
 *
 * @param {Uint8Array} root
 * @param {Uint8Array} leaf
 * @param {number} index
 * @param {number} size
 * @param {Uint8Array[]} path
 */
export async function leadsTo(root, leaf, index, size, path) {
  const top = await climb(leaf, index, size - 1, path);
  return top !== null && equal(top.root, root);
}

/**
 * Returns whether `path` is a valid consistency proof, which shows that the older tree is a prefix of the newer (RFC
 * 9162, 2.1.4.2).
 *
 * @param {{size: number, root: Uint8Array}} older
 * @param {{size: number, root: Uint8Array}} newer
 * @param {Uint8Array[]} path
 */
export async function growsInto(older, newer, path) {
  if (older.size > newer.size || (older.size === 0 && hex(older.root) !== EMPTY_HASH)) {
    return false;
  }
  if (older.size === newer.size) {
    return path.length === 0 && equal(older.root, newer.root);
  }
  if (older.size === 0 || path.length === 0) {
    return older.size === 0 && path.length === 0;
  }
  let [index, last] = [older.size - 1, newer.size - 1];
  while (index % 2 === 1) {
    [index, last] = [Math.floor(index / 2), Math.floor(last / 2)];
  }
  // Start at the older tree's last complete subtree. The path omits that subtree's hash if it is the older root itself.
  const [start, ...rest] = index === 0 ? [older.root, ...path] : path;
  const top = await climb(start, index, last, rest);
  let olderRoot = start;
  for (const sibling of top?.left ?? []) {
    olderRoot = await sha256([1], sibling, olderRoot);
  }
  return top !== null && equal(top.root, newer.root) && equal(olderRoot, older.root);
}

/**
 * Computes a tree's root from a range of adjacent leaf hashes and the hashes of the subtrees around them (a range
 * proof).
 *
 * @param {Uint8Array[]} leaves
 * @param {number} first the index of the range's first leaf
 * @param {number} size the tree's total number of leaves
 * @param {Uint8Array[]} path the hashes of the subtrees outside the range, from left to right
 * @returns {Promise<Uint8Array>}
 */
export async function rangeRoot(leaves, first, size, path) {
  let used = 0;
  /** @type {(begin: number, end: number) => Promise<Uint8Array>} */
  const root = async (begin, end) => {
    if (end <= first || begin >= first + leaves.length) {
      must(used < path.length, "a path is too short");
      return path[used++];
    }
    if (end - begin === 1) {
      return leaves[begin - first];
    }
    const middle = begin + 2 ** (31 - Math.clz32(end - begin - 1));
    return sha256([1], await root(begin, middle), await root(middle, end));
  };
  must(first >= 0, "the entries do not fit into their block");
  const found = size === 0 ? await sha256() : await root(0, size);
  must(used === path.length, "a path is too long");
  return found;
}
