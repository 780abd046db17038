package io.blockdb.text;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WindowsArgumentsTest {
    @Test
    void splitsWhatUsersType() {
        assertEquals(List.of(), WindowsArguments.split(" \t"));
        assertEquals(List.of("put", "*", "", "Łódź"), WindowsArguments.split(" put  *\t\"\" Łódź "));
        assertEquals(
                List.of("-d=C:\\my books\\", "\\\\host\\share\\"),
                WindowsArguments.split("-d=\"C:\\my books\\\\\" \\\\host\\share\\"));
        assertEquals(
                List.of("{\"a\": 1}", "{\"b\": 2}", "not closed"),
                WindowsArguments.split("\"{\\\"a\\\": 1}\" \"{\"\"b\"\": 2}\" \"not closed"));
    }

    @Test
    void everyShortWordSurvivesJoining() {
        List<String> words = new ArrayList<>(List.of(""));
        for (int i = 0; words.get(i).length() < 5; i++) {
            for (String next : List.of("a", " ", "\\", "\"")) {
                words.add(words.get(i) + next);
            }
        }
        assertEquals(words, WindowsArguments.split(WindowsArguments.join(words)));
    }
}
