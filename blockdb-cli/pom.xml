<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.blockdb</groupId>
    <artifactId>blockdb-parent</artifactId>
    <version>0.1.0</version>
  </parent>

  <artifactId>blockdb-cli</artifactId>
  <name>BlockDB command line</name>
  <description>The command line, and the distribution that carries it.</description>

  <properties>
    <blockdb.distribution>${project.basedir}/../target</blockdb.distribution>
    <!-- These tests often wait for servers, so a third JVM fills the two cores. -->
    <forkCount>3</forkCount>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-storage</artifactId>
    </dependency>
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-files</artifactId>
    </dependency>
    <!-- For checking against remembered checkpoints, and for JSON and events. The HTTP client in it is not used, because it takes long to load. -->
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-client</artifactId>
    </dependency>
    <!-- Only makes Maven build the server before the distribution that contains it. It is on no class path here. -->
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-server</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jline</groupId>
      <artifactId>jline</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- No logger: standard output is for results, and standard error for messages to the user. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <scope>runtime</scope>
    </dependency>

    <!-- Tests run the same commands on a directory and on a server. -->
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-server</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-testing</artifactId>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <mainClass>io.blockdb.cli.Main</mainClass>
              <addClasspath>true</addClasspath>
            </manifest>
            <!-- The flags that the tests pass to the JVM. In the manifest they also work with a plain java -jar, and take no start-up time. -->
            <manifestEntries>
              <Add-Opens>java.base/java.lang.reflect java.base/sun.nio.ch</Add-Opens>
              <Add-Exports>java.base/jdk.internal.ref</Add-Exports>
              <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <blockdb.distribution>${blockdb.distribution}/blockdb</blockdb.distribution>
            <!-- Offline there is no bill of materials, because its plugin requires the network. -->
            <blockdb.maven>offline=${settings.offline}</blockdb.maven>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <!-- Writes the manual pages from the help texts of the commands. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>documents</id>
            <goals>
              <goal>exec</goal>
            </goals>
            <phase>prepare-package</phase>
            <configuration>
              <executable>sh</executable>
              <arguments>
                <argument>src/assembly/documents.sh</argument>
                <argument>${project.build.directory}/documents</argument>
              </arguments>
            </configuration>
          </execution>
          <execution>
            <id>manual-pages</id>
            <goals>
              <goal>java</goal>
            </goals>
            <phase>prepare-package</phase>
            <configuration>
              <mainClass>io.blockdb.cli.ManualPages</mainClass>
              <!-- Includes the server, for its manual page. -->
              <classpathScope>test</classpathScope>
              <arguments>
                <argument>${project.build.directory}/man1</argument>
                <argument>${project.version}</argument>
                <argument>io.blockdb.server.CommandDescription</argument>
              </arguments>
            </configuration>
          </execution>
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
                <BLOCKDB_JAVA_HOME>${java.home}</BLOCKDB_JAVA_HOME>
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
      <plugin>
        <groupId>org.cyclonedx</groupId>
        <artifactId>cyclonedx-maven-plugin</artifactId>
      </plugin>
      <!-- Empties the folder first, because the assembly plugin only adds files, and old jars and class-data archives must not stay. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <id>old-distribution</id>
            <goals>
              <goal>clean</goal>
            </goals>
            <phase>prepare-package</phase>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${blockdb.distribution}/blockdb</directory>
                </fileset>
                <fileset>
                  <directory>${project.build.directory}/sbom</directory>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Makes the distribution in target/ of the root. It is made here because this is the last module that it contains. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <configuration>
          <outputDirectory>${blockdb.distribution}</outputDirectory>
          <appendAssemblyId>false</appendAssemblyId>
          <attach>false</attach>
          <tarLongFileMode>posix</tarLongFileMode>
          <!-- The owner does not depend on who builds. -->
          <overrideUid>0</overrideUid>
          <overrideGid>0</overrideGid>
          <overrideUserName>root</overrideUserName>
          <overrideGroupName>root</overrideGroupName>
        </configuration>
        <executions>
          <execution>
            <id>folder</id>
            <goals>
              <goal>single</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <finalName>blockdb</finalName>
              <descriptors>
                <descriptor>src/assembly/folder.xml</descriptor>
              </descriptors>
            </configuration>
          </execution>
          <execution>
            <id>archive</id>
            <goals>
              <goal>single</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <finalName>blockdb-${project.version}</finalName>
              <descriptors>
                <descriptor>src/assembly/archive.xml</descriptor>
              </descriptors>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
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
