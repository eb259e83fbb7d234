# Protobuf finds the fields of messages by name.
-keepclassmembers class * extends com.google.protobuf.GeneratedMessageLite { <fields>; }

# The encryption engine finds its methods by name.
-keepclasseswithmembernames class kith.engine.NativeEngine { native <methods>; }

# H3's native code finds these classes by name.
-keep class com.uber.h3core.NativeMethods, com.uber.h3core.util.*, com.uber.h3core.exceptions.* { *; }

# Only kith.sdk.place needs these libraries.
-dontwarn com.uber.h3core.**
-dontwarn org.bouncycastle.**
