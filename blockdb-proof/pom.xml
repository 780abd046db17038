<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.blockdb</groupId>
    <artifactId>blockdb-parent</artifactId>
    <version>0.7.0</version>
  </parent>

  <artifactId>blockdb-proof</artifactId>
  <name>BlockDB proof</name>
  <description>Hashes, receipts, checkpoints and their checks. It needs only the JDK.</description>

  <properties>
    <blockdb.jvm.compiler>${blockdb.jvm.cryptography}</blockdb.jvm.compiler>
    <blockdb.groups/>
    <skipTests>${blockdb.skip.engine}</skipTests>
  </properties>

  <dependencies>
    <!-- Annotations that only the compiler reads. -->
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>provided</scope>
    </dependency>

    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcprov-jdk18on</artifactId>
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
            <manifestEntries>
              <Automatic-Module-Name>blockdb.proof</Automatic-Module-Name>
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
                <include>io/blockdb/proof/Vectors.class</include>
                <include>io/blockdb/proof/Vectors$*</include>
                <include>vectors/*</include>
              </includes>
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
