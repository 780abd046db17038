<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.blockdb</groupId>
    <artifactId>blockdb-parent</artifactId>
    <version>0.1.0</version>
  </parent>

  <artifactId>blockdb-storage</artifactId>
  <name>BlockDB storage</name>
  <description>The embeddable engine: ledger, index, proofs. Usable alone.</description>

  <properties>
    <!-- These tests hash and sign much, and only the second compiler uses the SHA-256 of the processor. So it compiles the
         cryptography of the JDK, and nothing else. -->
    <blockdb.jvm.compiler>-XX:+UnlockDiagnosticVMOptions -XX:-DisplayVMOutput -XX:CompilerDirectivesFile=src/test/jvm/compiler-directives.json</blockdb.jvm.compiler>
  </properties>

  <dependencies>
    <dependency>
      <groupId>net.openhft</groupId>
      <artifactId>chronicle-bytes</artifactId>
    </dependency>
    <dependency>
      <groupId>at.yawk.lz4</groupId>
      <artifactId>lz4-java</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>

    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-testing</artifactId>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <!-- An evidence file contains the verifier of the JavaScript client, and lit-html. -->
      <resource>
        <targetPath>io/blockdb/evidence/verifier</targetPath>
        <directory>../clients/js/src/verifier</directory>
      </resource>
      <resource>
        <targetPath>io/blockdb/evidence/lit</targetPath>
        <directory>${project.build.directory}/webjars/META-INF/resources/webjars/lit-html/${lit-html.version}</directory>
        <includes>
          <include>lit-html.js</include>
        </includes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lit-html</id>
            <goals>
              <goal>unpack</goal>
            </goals>
            <phase>generate-resources</phase>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId>
                  <artifactId>lit-html</artifactId>
                  <version>${lit-html.version}</version>
                </artifactItem>
              </artifactItems>
              <includes>**/lit-html.js</includes>
              <outputDirectory>${project.build.directory}/webjars</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <!-- A library user passes no JVM flags. Tests tagged no-flags run a second time that way. -->
          <execution>
            <id>no-flags</id>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <groups>no-flags</groups>
              <argLine>@{argLine} ${blockdb.jvm.tests}</argLine>
              <!-- A separate folder, so that the reports do not replace those of the first run. -->
              <reportsDirectory>${project.build.directory}/surefire-reports-no-flags</reportsDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>javadoc</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
