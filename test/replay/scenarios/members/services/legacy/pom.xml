<?xml version="1.0" encoding="UTF-8"?>
<!-- The class path of the services in this directory. These old releases have the bugs that the services reproduce.
     Parallel Consumer 0.3.0.0 has no parent POM on Maven Central, so the harness copies its jar separately. It needs UniJ. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>kraftside</groupId>
  <artifactId>legacy-services</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <version>2.6.0</version>
    </dependency>
    <dependency>
      <groupId>pl.tlinkowski.unij</groupId>
      <artifactId>pl.tlinkowski.unij.bundle.jdk8</artifactId>
      <version>0.1.3</version>
    </dependency>
    <dependency>
      <groupId>org.springframework.kafka</groupId>
      <artifactId>spring-kafka</artifactId>
      <version>2.2.0.RELEASE</version>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <version>1.2.13</version>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <version>2.21.4</version>
    </dependency>
  </dependencies>
</project>
