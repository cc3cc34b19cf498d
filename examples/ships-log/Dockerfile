# The application with an AOT cache, for a quick start. See "An AOT cache" in docs/deployment.md.
#   mvn package && docker build -t ships-log .
# Give the containers their URL in SPRING_DATASOURCE_URL, as the manifests in packaging do.
ARG JAVA_IMAGE=eclipse-temurin:25-jre
FROM $JAVA_IMAGE
COPY target/ships-log.jar /tmp/
# Java caches no classes from nested jars.
RUN java -Djarmode=tools -jar /tmp/ships-log.jar extract --destination /app
WORKDIR /app
# The training run starts a single node, warms it up, migrates its database and ends. The cache has the classes and the profiles of that run.
# It holds no machine code, because the image may run on another processor.
RUN java -XX:+UseSerialGC -XX:AOTCacheOutput=classes.aot -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -Dspring.context.exit=onRefresh \
      -jar ships-log.jar '--spring.datasource.url=jdbc:flotilla:node:/tmp/training;WARM_UP=WAIT' \
 && test -s classes.aot \
 && rm -r /tmp/training \
 && install -d -o 10001 -g 10001 data
ENV SERVER_ADDRESS=0.0.0.0 SERVER_PORT=8080
USER 10001:10001
ENTRYPOINT ["java", "-XX:+UseSerialGC", "-XX:AOTCache=classes.aot", "-jar", "ships-log.jar"]
