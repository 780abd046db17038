<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.blockdb</groupId>
    <artifactId>blockdb-parent</artifactId>
    <version>0.7.0</version>
  </parent>

  <artifactId>blockdb-formats</artifactId>
  <name>BlockDB formats</name>
  <description>The formats that people bring and take away: imports, evidence files, the records of anchors, and settings.</description>

  <dependencies>
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-storage</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.commons</groupId>
      <artifactId>commons-compress</artifactId>
    </dependency>
    <dependency>
      <groupId>commons-io</groupId>
      <artifactId>commons-io</artifactId>
    </dependency>

    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-testing</artifactId>
    </dependency>
    <dependency>
      <groupId>io.blockdb</groupId>
      <artifactId>blockdb-storage</artifactId>
      <type>test-jar</type>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <!-- An evidence file contains the verifier and the search of the JavaScript client, and lit-html. -->
      <resource>
        <targetPath>io/blockdb/evidence/client</targetPath>
        <directory>../clients/js/src</directory>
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
      <!-- Records the commit for the version text. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>revision</id>
            <goals>
              <goal>exec</goal>
            </goals>
            <phase>generate-resources</phase>
            <configuration>
              <executable>sh</executable>
              <arguments>
                <argument>-c</argument>
                <argument>git describe --always --dirty --abbrev=12 --exclude '*' 2&gt;/dev/null || echo unknown</argument>
              </arguments>
              <outputFile>${project.build.outputDirectory}/io/blockdb/text/revision.txt</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
