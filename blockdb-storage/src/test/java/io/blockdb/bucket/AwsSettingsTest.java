package io.blockdb.bucket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends nothing. */
class AwsSettingsTest {
    private static String read(String url, Map<String, String> variables) throws IOException {
        AwsSettings found = AwsSettings.read(S3Url.parse(url), variables);
        return found + " " + found.region() + " " + found.keyId() + " " + found.secret() + " " + found.token();
    }

    @Test
    void theUrlCountsBeforeVariablesAndVariablesBeforeFiles(@TempDir Path home) throws IOException {
        Map<String, String> variables = new HashMap<>(Map.of("HOME", home.toString()));
        assertTrue(assertThrows(IOException.class, () -> read("s3://books", variables))
                .getMessage()
                .contains("no credentials"));
        Path aws = Files.createDirectory(home.resolve(".aws"));
        Files.writeString(aws.resolve("credentials"), """
                [default]
                aws_access_key_id = a
                aws_secret_access_key = b=
                [other]
                aws_access_key_id=c
                aws_secret_access_key=d
                aws_session_token=e
                """);
        Files.writeString(aws.resolve("config"), """
                [default]
                region = eu-west-1
                [profile other]
                endpoint_url = https://localhost:443/
                """);
        assertEquals("https://books.s3.eu-west-1.amazonaws.com eu-west-1 a b= null", read("s3://books/p", variables));
        assertEquals("https://s3.eu-west-1.amazonaws.com/a.b eu-west-1 a b= null", read("s3://a.b", variables));
        variables.putAll(Map.of("AWS_ACCESS_KEY_ID", "f", "AWS_SECRET_ACCESS_KEY", "g", "AWS_REGION", "r"));
        assertEquals("https://localhost/books r c d e", read("s3://books?profile=other", variables));
        variables.put("AWS_ENDPOINT_URL", "http://localhost:1");
        assertEquals("http://localhost:1/books r f g null", read("s3://books", variables));
        assertEquals(
                "http://localhost:2/books s f g null",
                read("s3://books?endpoint=http://localhost:2&region=s", variables));
    }

    @Test
    void aWrongUrlIsRefusedAndNotRepeated() {
        for (String url : List.of(
                "",
                "ftp://hush/a",
                "s3://",
                "s3://id:hush@books",
                "s3://books/a/../hush",
                "s3://books?secret=hush",
                "s3://books?timeout=0",
                "s3://books?region=a/hush",
                "s3://books?endpoint=hush",
                "s3://books?endpoint=http://id:hush@localhost")) {
            assertFalse(assertThrows(IllegalArgumentException.class, () -> Buckets.check(url), url)
                    .getMessage()
                    .contains("hush"));
        }
    }
}
