# Builds the same images with a container engine. Run `./kvorum images` first to gather the files; then:
#
#   docker build -f packaging/images/Dockerfile --target store -t REGISTRY/store:VERSION target/images/files
#   docker build -f packaging/images/Dockerfile --target operator -t REGISTRY/operator:VERSION target/images/files
#
# Do not let the engine change file modification times: the JVM would then ignore its AOT cache.
FROM scratch AS store
ARG TARGETARCH
COPY store-${TARGETARCH}/ /
ENV LC_ALL=C.UTF-8 MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=131072 PATH=/usr/local/bin:/usr/bin:/bin:/opt/kvorum/java/bin ROCKSDB_MUSL_LIBC=false
USER 0:0
EXPOSE 2379 2380
WORKDIR /var/lib/etcd
ENTRYPOINT ["/opt/kvorum/java/bin/java", "@/opt/kvorum/node.args"]

FROM scratch AS operator
ARG TARGETARCH
COPY operator-${TARGETARCH}/ /
ENV LC_ALL=C.UTF-8 MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=131072 PATH=/usr/local/bin:/usr/bin:/bin:/opt/kvorum/java/bin ROCKSDB_MUSL_LIBC=false
USER 65532:65532
WORKDIR /tmp
ENTRYPOINT ["/opt/kvorum/java/bin/java", "@/opt/kvorum/operator.args"]
