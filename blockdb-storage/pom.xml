<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.blockdb</groupId>
    <artifactId>blockdb-parent</artifactId>
    <version>0.7.0</version>
  </parent>

  <artifactId>blockdb-storage</artifactId>
  <name>BlockDB storage</name>
  <description>The embeddable engine, and the service over it.</description>

  <properties>
    <blockdb.await.seconds>60</blockdb.await.seconds>
    <blockdb.jvm.compiler>${blockdb.jvm.cryptography}</blockdb.jvm.compiler>
    <blockdb.groups/>
    <skipTests>${blockdb.skip.engine}</skipTests>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-proof</artifactId>
    </dependency>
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
    <!-- Only for s3:// URLs. A program that embeds the engine does not get it. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>s3</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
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
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-proof</artifactId>
      <type>test-jar</type>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>blockdb.storage</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
        <executions>
          <execution>
            <id>shared-test-classes</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <!-- Maven wants the jar also when it skips the tests. It is empty then. -->
              <skip>false</skip>
              <includes>
                <include>io/blockdb/io/Memory*</include>
                <include>io/blockdb/io/Faults*</include>
                <include>io/blockdb/db/fixtures/MemoryBucket*</include>
                <include>io/blockdb/db/fixtures/KeyFile*</include>
              </includes>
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
    <!-- MemoryFileSystem gets the rules of Windows. Tests with the tag posix do what Windows forbids. -->
    <profile>
      <id>windows-rules</id>
      <properties>
        <excludedGroups>full,soak,posix</excludedGroups>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <blockdb.windows>true</blockdb.windows>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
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
