/**
 * The commands that read and write entries: put, get, delete, scan, find, history, diff, log, watch and erase.
 *
 * <p>Each command is a picocli class, such as {@link PutCommand}, that runs against a directory or a server through the
 * interfaces in {@code backend}. {@link EncodedKey} and {@link ValueArgument} decode keys and values.
 * {@link DiffCommand} and {@link LogCommand} share their filters ({@link ChangeOptions}) and their output of changes
 * ({@link ChangeFormat}, {@link FieldCsv}). The checks behind {@code --verified} and {@code --proved} are in the
 * package {@code trust}.
 */
@NullMarked
package io.blockdb.cli.entries;

import org.jspecify.annotations.NullMarked;
