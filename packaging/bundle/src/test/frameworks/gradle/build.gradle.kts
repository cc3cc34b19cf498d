plugins { application }

repositories {
    mavenLocal()
    mavenCentral()
}
dependencies {
    runtimeOnly("org.flotilladb:flotilla:0.1.0-SNAPSHOT")
}

application { mainClass = "Harbor" }
