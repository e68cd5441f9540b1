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
  <artifactId>node-core</artifactId>
  <name>Kvorum node: core</name>

  <dependencies>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <!-- The fakes have a jar of their own, for tests, the benchmarks and the simulator. -->
          <execution>
            <id>default-jar</id>
            <configuration>
              <excludes>
                <exclude>io/kvorum/node/core/fakes/**</exclude>
              </excludes>
            </configuration>
          </execution>
          <execution>
            <id>fakes</id>
            <goals>
              <goal>jar</goal>
            </goals>
            <configuration>
              <classifier>fakes</classifier>
              <includes>
                <include>io/kvorum/node/core/fakes/**</include>
              </includes>
            </configuration>
          </execution>
          <!-- The scripts of the state machine run again over RocksDB, in node/storage. -->
          <execution>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <!-- Maven looks for this jar also where tests are not compiled. -->
              <skip>false</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
