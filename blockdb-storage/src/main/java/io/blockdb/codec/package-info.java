/**
 * Two compressions for the primary index, for what LZ4 cannot shrink within one page: small values that resemble each
 * other, and hexadecimal keys. The ledger uses neither, so a fault here can be repaired by rebuilding the index.
 *
 * <p>Encoders trust their input, and their caller compares the decoded result with it. Decoders trust nothing, and
 * throw a {@link io.blockdb.base.CorruptionException} without a file name, which their caller adds. Both directions
 * work on eight bytes at once, so each method states how many bytes must follow its input and output.
 *
 * <h2>Coded values</h2>
 *
 * <p>A {@link io.blockdb.codec.Dictionary} is a static Huffman code over three kinds of symbols: 0 to 255 are the
 * bytes, 256 ends a value, and 257 and up are <i>phrases</i>, such as {@code ","currency":"EUR"}. Each value is coded
 * alone, so a get decodes only its own, and a compaction copies the bits. {@link io.blockdb.codec.DictionaryTrainer}
 * finds the phrases, and {@link io.blockdb.codec.DictionaryEncoder} takes the longest one at each position.
 *
 * <pre>
 *   dictionary := count phrase* code_length*     count: of the phrases, 2 bytes, big-endian, at most 1,000
 *   phrase     := length byte[length]            length: 1 byte, at least 4. All phrases have at most 16 KiB
 *   code_length: 1 byte for each symbol, the number of bits in its code, 1 to 12
 *
 *   value      := code* end                      at most 1,024 bytes when decoded
 * </pre>
 *
 * <p>Codes are canonical and packed as in Deflate (RFC 1951, 3.1.1 and 3.2.2): they are assigned by length and then by
 * symbol, and a code's highest bit goes into the lowest free bit of a byte. Zero bits fill the byte after the end
 * symbol, and after each phrase of 24 bytes or more. The latter realigns the bits, so that the revisions of a record
 * have equal bytes again after a changed field, which LZ4 then finds in their page.
 *
 * <h2>Pages with hexadecimal keys</h2>
 *
 * <p>{@link io.blockdb.codec.HexKeys} packs a data page of an SSTable whose keys have one length, and differ only where
 * the first key has one of {@code 0-9a-f}, and only by other such digits. UUIDs, hashes, padded numbers and times do.
 *
 * <pre>
 *   page  := key_length prefix_length first_key entry+ restart* count     both lengths: 1 byte, at most 127
 *   entry := shared value_length sequence digits value
 * </pre>
 *
 * <p>All keys begin with the first {@code prefix_length} bytes of {@code first_key}. <i>digits</i> has four bits for
 * each byte of the key after that prefix and after the <i>shared</i> bytes, the first in the low half of a byte. They
 * are ignored where {@code first_key} has no digit, and the key has that key's byte. The other fields are those of the
 * unpacked page, but {@code value_length} has at most 2 bytes, and at most 8 together with <i>sequence</i>.
 *
 * <p>Tests: {@code DictionaryTest} and {@code HexKeysTest} fuzz the decoders, and {@code SstableGoldenTest} pins both
 * formats.
 */
@NullMarked
package io.blockdb.codec;

import org.jspecify.annotations.NullMarked;
