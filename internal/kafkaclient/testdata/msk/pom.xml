<?xml version="1.0" encoding="UTF-8"?>
<!-- AWS's own IAM library for Kafka clients, which Sign.java runs. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>kraftside</groupId>
  <artifactId>msk-iam</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>software.amazon.msk</groupId>
      <artifactId>aws-msk-iam-auth</artifactId>
      <version>2.3.2</version>
    </dependency>
  </dependencies>
</project>
