/**
 * The storage engine's access to files, the clock and random numbers. An {@link io.blockdb.io.Environment} bundles the
 * three and is passed to constructors, so tests can inject faults there.
 *
 * <p>{@code FileSystem} defines the file operations and their durability, and opens a {@code ReadableFile},
 * {@code WritableFile}, {@code UncachedFile} or {@code MappedFile}. {@code DiskFileSystem} implements it so that
 * interrupting a thread never closes a file. {@code AtomicFileWriter} replaces small files atomically.
 *
 * <p>{@code MapPolicy} decides whether reads use memory maps, {@code MapBudget} limits the number of maps, and
 * {@code FileMapper} creates them with Chronicle Bytes or the JDK.
 *
 * <p>{@code DirectoryLock} enforces a single writer with a file lock, an {@code OwnerFile} and a lease, which
 * {@code FencedFileSystem} checks before every change. {@code ProcessClock} filters out jumps of the system clock.
 */
@NullMarked
package io.blockdb.io;

import org.jspecify.annotations.NullMarked;
