// The Merkle trees of RFC 9162: proofs of one leaf, of adjacent leaves, and of growth.

import { EMPTY_HASH, equal, hex, sha256 } from "./bytes.js";
import { must } from "./refused.js";

/** @param {Uint8Array} data */
export const leafHash = (data) => sha256([0], data);

/**
 * Climbs a path from a node to the root (RFC 9162, 2.1.3.2).
 *
 * @param {Uint8Array} node
 * @param {number} place the index of the node in its level
 * @param {number} last the index of the last node in that level
 * @param {Uint8Array[]} path
 * @returns {Promise<{root: Uint8Array, left: Uint8Array[]} | null>} the root, and the siblings that were on the left; null if the path has a wrong length
 */
async function climb(node, place, last, path) {
  const left = [];
  for (const sibling of path) {
    if (last === 0) {
      return null;
    }
    if (place % 2 === 1 || place === last) {
      left.push(sibling);
      node = await sha256([1], sibling, node);
      while (place % 2 === 0 && place !== 0) {
        [place, last] = [place / 2, Math.floor(last / 2)];
      }
    } else {
      node = await sha256([1], node, sibling);
    }
    [place, last] = [Math.floor(place / 2), Math.floor(last / 2)];
  }
  return last === 0 ? { root: node, left } : null;
}

/**
 * Whether a path leads from a leaf to the root of a tree.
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
 * Whether a path proves that one tree is the beginning of another (RFC 9162, 2.1.4.2).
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
  let [place, last] = [older.size - 1, newer.size - 1];
  while (place % 2 === 1) {
    [place, last] = [Math.floor(place / 2), Math.floor(last / 2)];
  }
  // The climb starts at the last full subtree of the older tree. A path leaves that out if it is the whole tree.
  const [start, ...rest] = place === 0 ? [older.root, ...path] : path;
  const top = await climb(start, place, last, rest);
  let olderRoot = start;
  for (const sibling of top?.left ?? []) {
    olderRoot = await sha256([1], sibling, olderRoot);
  }
  return top !== null && equal(top.root, newer.root) && equal(olderRoot, older.root);
}

/**
 * The root of a tree that has these leaves from an index on.
 *
 * @param {Uint8Array[]} leaves
 * @param {number} first the index of the first leaf
 * @param {number} size the number of all leaves
 * @param {Uint8Array[]} path the subtrees without any of these leaves, from left to right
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
