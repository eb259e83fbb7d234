<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>kith</groupId>
  <artifactId>easemob-interop</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>com.easemob.im</groupId>
      <artifactId>im-sdk-core</artifactId>
      <version>0.6.6</version>
    </dependency>
  </dependencies>
</project>
