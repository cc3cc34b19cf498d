# The image of a node and of the command line, built from the release archive. The last argument is the directory with the archive:
#   mvn -Prelease -DskipTests package
#   docker build -t flotilla -f packaging/Dockerfile server/target
ARG JAVA_IMAGE=eclipse-temurin:25-jre
FROM $JAVA_IMAGE
# The archive brings the notices and licenses of its libraries: NOTICE and licenses in /opt/flotilla-VERSION.
ADD flotilla-*.tar.gz /opt/
# The first call stores the classes for a quick start. Kubernetes and the owners of mounted files can refer to the fixed user ID.
RUN ln -s /opt/flotilla-*/bin/flotilla /usr/local/bin/flotilla \
 && flotilla --version \
 && groupadd --gid 10001 flotilla \
 && useradd --uid 10001 --gid 10001 --no-create-home --home-dir /data flotilla \
 && install -d -m 700 -o 10001 -g 10001 /data
USER 10001:10001
VOLUME /data
EXPOSE 7411
# Nodes with TLS have their certificates in /certs. The small heap is for this command only.
HEALTHCHECK --interval=30s --timeout=20s --start-period=2m \
  CMD FLOTILLA_JAVA_OPTS=-Xmx64m flotilla status 127.0.0.1:7411 $([ ! -e /certs/ca.crt ] || echo --certs /certs)
ENTRYPOINT ["flotilla"]
CMD ["--help"]
