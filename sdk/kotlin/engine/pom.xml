<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <!-- This is not a module of the build. The pack script creates its JAR from sdk/engine. -->
  <parent>
    <groupId>kith</groupId>
    <artifactId>kith-parent</artifactId>
    <version>0.1.0</version>
  </parent>
  <artifactId>kith-engine</artifactId>
  <description>Kith's end-to-end encryption engine, for the JVM on Linux.</description>

  <licenses>
    <license>
      <name>Apache-2.0</name>
    </license>
    <license>
      <name>MPL-2.0</name>
      <comments>For mautrix. See kith/engine/THIRD_PARTY_LICENSES.txt in the JAR.</comments>
    </license>
  </licenses>
</project>
