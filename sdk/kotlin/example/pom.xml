<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>chat</artifactId>
  <version>1</version>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <kotlin.compiler.daemon>false</kotlin.compiler.daemon>
    <kith.version>0.1.0</kith.version>
  </properties>

  <!-- Unpacked from kith_VERSION_sdk_kotlin.tar.gz. -->
  <repositories>
    <repository>
      <id>kith</id>
      <url>${project.baseUri}kith-repo</url>
    </repository>
  </repositories>

  <dependencies>
    <dependency>
      <groupId>example.kith</groupId>
      <artifactId>kith-sdk</artifactId>
      <version>${kith.version}</version>
    </dependency>
    <!-- Only for end-to-end encryption. -->
    <dependency>
      <groupId>example.kith</groupId>
      <artifactId>kith-engine</artifactId>
      <version>${kith.version}</version>
    </dependency>
    <dependency>
      <groupId>org.xerial</groupId>
      <artifactId>sqlite-jdbc</artifactId>
      <version>3.55.0.0</version>
    </dependency>
  </dependencies>

  <build>
    <defaultGoal>kotlin:compile dependency:copy-dependencies</defaultGoal>
    <sourceDirectory>src/main/kotlin</sourceDirectory>
    <plugins>
      <plugin>
        <groupId>org.jetbrains.kotlin</groupId>
        <artifactId>kotlin-maven-plugin</artifactId>
        <version>2.5.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
      </plugin>
    </plugins>
  </build>
</project>
