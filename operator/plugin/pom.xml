<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum</artifactId>
    <version>0.2.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>plugin</artifactId>
  <name>Kvorum operator: kubectl plugin</name>

  <properties>
    <test.threads>2</test.threads>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>console</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>operator</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>node-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>operator</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <!-- The operator's simulated worlds make backups. -->
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>node-backup</artifactId>
      <scope>test</scope>
      <exclusions>
        <!-- The simulation runs only its pure rules. -->
        <exclusion>
          <groupId>com.google.cloud</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.slf4j</groupId>
          <artifactId>slf4j-jdk14</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-server-mock</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>program-libraries</id>
            <phase>package</phase>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
