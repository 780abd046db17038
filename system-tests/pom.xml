<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.blockdb</groupId>
    <artifactId>blockdb-parent</artifactId>
    <version>0.7.0</version>
  </parent>

  <artifactId>blockdb-system-tests</artifactId>
  <name>BlockDB system tests</name>
  <description>Tests of several modules together, of the packaged programs, and of the manual. It does not ship.</description>

  <properties>
    <blockdb.distribution>${project.basedir}/../target</blockdb.distribution>
    <blockdb.release>false</blockdb.release>
    <!-- These tests often wait for servers, so a third JVM fills the two cores. -->
    <forkCount>3</forkCount>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencies>
    <!-- The packaged programs, and with them the classes of all modules. -->
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-distribution</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-cli</artifactId>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-testing</artifactId>
    </dependency>
    <!-- The compiler warns without the annotations of pgjdbc. -->
    <dependency>
      <groupId>org.checkerframework</groupId>
      <artifactId>checker-qual</artifactId>
      <version>${checker-qual.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Sources of the outbox, for its example in the manual and for OutboxSourcesTest. -->
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.mariadb.jdbc</groupId>
      <artifactId>mariadb-java-client</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <blockdb.distribution>${blockdb.distribution}/blockdb</blockdb.distribution>
            <blockdb.release>${blockdb.release}</blockdb.release>
          </systemPropertyVariables>
          <environmentVariables>
            <BLOCKDB_HOME>${blockdb.distribution}/blockdb</BLOCKDB_HOME>
          </environmentVariables>
        </configuration>
      </plugin>
      <!-- LibrariesIT runs a program with this jar. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>oldest-jackson</id>
            <goals>
              <goal>copy</goal>
            </goals>
            <phase>generate-test-resources</phase>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>com.fasterxml.jackson.core</groupId>
                  <artifactId>jackson-core</artifactId>
                  <version>${jackson.oldest.version}</version>
                  <destFileName>oldest-jackson.jar</destFileName>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${project.build.directory}</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <!-- With the class-data archive a command starts in half the time. That pays for the longer runs of tests. -->
          <execution>
            <id>class-data-archive</id>
            <goals>
              <goal>exec</goal>
            </goals>
            <phase>pre-integration-test</phase>
            <configuration>
              <executable>sh</executable>
              <arguments>
                <argument>-c</argument>
                <argument>test "$0" = false || "$1"</argument>
                <argument>${blockdb.full}</argument>
                <argument>${blockdb.distribution}/blockdb/bin/blockdb-cds</argument>
              </arguments>
              <environmentVariables>
                <BLOCKDB_JAVA_HOME>${blockdb.test.jdk}</BLOCKDB_JAVA_HOME>
              </environmentVariables>
            </configuration>
          </execution>
          <!-- This module is built last, so the list is the last thing that the reader sees. -->
          <execution>
            <id>skipped-tests</id>
            <goals>
              <goal>exec</goal>
            </goals>
            <phase>verify</phase>
            <configuration>
              <executable>sh</executable>
              <arguments>
                <argument>-c</argument>
                <argument>test ! -f "$0" || sort -u "$0"</argument>
                <argument>${blockdb.skipped}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>release</id>
      <properties>
        <blockdb.release>true</blockdb.release>
      </properties>
    </profile>
    <!-- Tries the distribution with the clients of Redis that are not written in Java. -->
    <profile>
      <id>redis-clients</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>redis-clients</id>
                <goals>
                  <goal>exec</goal>
                </goals>
                <phase>integration-test</phase>
                <configuration>
                  <executable>sh</executable>
                  <arguments>
                    <argument>../tools/redis_clients_test.sh</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
