package io.blockdb.imports.rows;

import java.io.Closeable;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/** The content of a file or of standard input, transparently decompressed if it is in gzip format. */
public final class LineSource implements Closeable {
    private static final byte[] ZIP = {'P', 'K', 3, 4};

    private final PushbackInputStream content;
    private final CountingStream counting;
    private final boolean file;
    private final long size;

    /**
     * Wraps an input stream.
     *
     * @param name the name of the input, for error messages
     * @param file whether the input is a regular file, which can be read again
     * @param size the size of the file in bytes, or 0 if unknown
     */
    public LineSource(String name, InputStream source, boolean file, long size) throws IOException {
        this.counting = new CountingStream(source);
        this.content = new PushbackInputStream(unpacked(name, counting), ZIP.length);
        this.file = file;
        this.size = size;
    }

    /**
     * Returns a stream that decompresses the input if it starts with the gzip magic number, and otherwise passes it
     * through.
     *
     * @param name the file name; if it ends in {@code .gz}, the input must be compressed
     */
    static InputStream unpacked(String name, InputStream in) throws IOException {
        PushbackInputStream source = new PushbackInputStream(in, 2);
        byte[] magic = source.readNBytes(2);
        source.unread(magic);
        boolean compressed = magic.length == 2 && magic[0] == 0x1f && magic[1] == (byte) 0x8b;
        return compressed || name.endsWith(".gz") ? new DecompressingStream(name, source) : source;
    }

    /**
     * Returns a reader for the content's lines. It consumes the same stream as {@link #content()}, so use only one of
     * the two.
     */
    public LineInput lines() {
        return new LineInput(content);
    }

    /** Returns whether the input is a regular file, which can be read again. */
    boolean isFile() {
        return file;
    }

    /**
     * Returns whether the content is a zip archive, such as an Excel workbook. Must be called before anything is read.
     */
    boolean isZip() throws IOException {
        byte[] magic = content.readNBytes(ZIP.length);
        content.unread(magic);
        return Arrays.equals(magic, ZIP);
    }

    /** Returns the decompressed content as a byte stream. */
    InputStream content() {
        return content;
    }

    /** Returns the number of bytes read from the underlying input so far, before decompression. */
    public long bytesRead() {
        return counting.count;
    }

    /** Returns the size of the file in bytes, or 0 if unknown. */
    public long size() {
        return size;
    }

    @Override
    public void close() throws IOException {
        content.close();
    }

    /** A gzip decompressor whose error messages include the file name. */
    private static final class DecompressingStream extends FilterInputStream {
        private final String name;

        DecompressingStream(String name, InputStream compressed) throws IOException {
            super(openGzip(name, compressed));
            this.name = name;
        }

        private static InputStream openGzip(String name, InputStream compressed) throws IOException {
            try {
                return new GZIPInputStream(compressed, 64 << 10);
            } catch (EOFException e) {
                throw corrupt(name, e);
            } catch (ZipException e) {
                throw new IOException(name + " is not compressed by gzip, although its name ends in .gz", e);
            }
        }

        private static IOException corrupt(String name, IOException e) {
            String what = e instanceof EOFException
                    ? "the compressed file is truncated"
                    : "the compressed file is corrupt: " + e.getMessage();
            return new IOException(name + ": " + what, e);
        }

        @Override
        public int read() throws IOException {
            try {
                return super.read();
            } catch (EOFException | ZipException e) {
                throw corrupt(name, e);
            }
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            try {
                return super.read(bytes, offset, length);
            } catch (EOFException | ZipException e) {
                throw corrupt(name, e);
            }
        }

        @Override
        public long skip(long length) throws IOException {
            try {
                return super.skip(length);
            } catch (EOFException | ZipException e) {
                throw corrupt(name, e);
            }
        }
    }

    private static final class CountingStream extends FilterInputStream {
        private long count;

        CountingStream(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            int b = super.read();
            count += b < 0 ? 0 : 1;
            return b;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int read = super.read(bytes, offset, length);
            count += Math.max(0, read);
            return read;
        }

        @Override
        public long skip(long length) throws IOException {
            long skipped = super.skip(length);
            count += skipped;
            return skipped;
        }
    }
}
