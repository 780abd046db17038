package io.blockdb.bench.load;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** The bytes of a request, in which only keys and values change. They have fixed lengths, so nothing else moves. */
final class RequestTemplate {
    private final ByteArrayOutputStream building = new ByteArrayOutputStream();
    private final List<Integer> keys = new ArrayList<>();
    private final List<Integer> values = new ArrayList<>();
    private byte[] bytes = {};
    private int distinctKeys = Integer.MAX_VALUE;

    RequestTemplate text(String text) {
        building.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
        return this;
    }

    RequestTemplate bytes(int... more) {
        for (int b : more) {
            building.write(b);
        }
        return this;
    }

    /** Leaves room for a key. */
    RequestTemplate key() {
        keys.add(building.size());
        building.writeBytes(new byte[Entries.KEY_BYTES]);
        return this;
    }

    /** Leaves room for a value. */
    RequestTemplate value() {
        values.add(building.size());
        building.writeBytes(new byte[Entries.VALUE_BYTES]);
        return this;
    }

    /** Appends another template. */
    RequestTemplate add(RequestTemplate other) {
        int begin = building.size();
        other.keys.forEach(at -> keys.add(begin + at));
        other.values.forEach(at -> values.add(begin + at));
        building.writeBytes(other.building.toByteArray());
        return this;
    }

    /** Only the first keys of a request are new. The later ones repeat them, in their order. */
    RequestTemplate repeatKeysAfter(int count) {
        distinctKeys = count;
        return this;
    }

    int length() {
        return building.size();
    }

    /** Writes a request with the next entries. */
    void write(ByteBuffer out, Entries entries) {
        if (bytes.length != building.size()) {
            bytes = building.toByteArray();
        }
        int begin = out.position();
        out.put(bytes);
        for (int i = 0; i < keys.size(); i++) {
            if (i < distinctKeys) {
                entries.key(out, begin + keys.get(i));
            } else {
                out.put(begin + keys.get(i), out, begin + keys.get(i - distinctKeys), Entries.KEY_BYTES);
            }
        }
        for (int at : values) {
            entries.value(out, begin + at);
        }
    }
}
