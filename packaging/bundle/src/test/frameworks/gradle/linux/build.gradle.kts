plugins { application }

repositories {
    mavenLocal()
    mavenCentral()
}
dependencies {
    runtimeOnly("org.flotilladb:flotilla:0.1.0-SNAPSHOT") {
        exclude(group = "org.rocksdb")
    }
    runtimeOnly("org.rocksdb:rocksdbjni:11.14.0:linux64")
}

sourceSets.main { java.srcDir("../src/main/java") }
application { mainClass = "Harbor" }
