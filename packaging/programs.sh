# The main class and the JVM flags of every program. The launcher, the Debian package (and so the systemd unit), the image
# build and the kubectl plugin all source this file, so a program has the same flags wherever it runs.

declare -A main_class=([node]=io.kvorum.node.server.Main [ctl]=io.kvorum.node.ctl.Main [sim]=io.kvorum.node.sim.Main
  [operator]=io.kvorum.operator.Main [kubectl]=io.kvorum.plugin.Main [localkube]=io.kvorum.localkube.Main
  [bench]=io.kvorum.bench.Main [images]=io.kvorum.images.Main [launcher]=io.kvorum.launcher.Main)

node_flags=(
  # On few cores, this collector is fast enough and needs the least memory.
  -XX:+UseSerialGC -Xss512k
  -XX:MaxInlineLevel=9 -XX:FreqInlineSize=120 -XX:InlineSmallCode=1000
  # C1 compiles a method that the AOT cache knows after 32 calls. With more, a young member that lacks CPU time fails calls.
  -XX:+UnlockDiagnosticVMOptions -XX:Tier0InvokeNotifyFreqLog=5
  # C1 inlines only accessors. A young member lacks the CPU time for more.
  -XX:C1MaxInlineSize=10
  # After 4,000 calls C2 compiles it with the cache's profile. Often the JVM cannot use that, and profiles it for 1,000 more.
  # Lower numbers take the CPU from a start. Higher ones leave a single client with slow code for minutes.
  -XX:Tier2InvokeNotifyFreqLog=12 -XX:Tier2BackedgeNotifyFreqLog=16 -XX:Tier2ProfileDelayFactor=10 -XX:Tier4InvocationThreshold=1000
  # A member sees all CPUs of its node. On 32 the JVM would run up to 15 compilers, and Netty would give each thread its own pool
  # of buffers. Both take memory that the member's limit does not allow for.
  -XX:CICompilerCount=2 -Dio.netty.availableProcessors=2
  # Map the cache at its original address: nothing is relocated, and members share the pages that they do not write, about half.
  -XX:ArchiveRelocationMode=0
  # Netty's JFR events would load the flight recorder.
  -Dio.netty.leakDetection.level=disabled -Dio.netty.jfr.enabled=false
  # Load the native TLS library from lib/ instead of unpacking it at each start.
  -Dcom.amazon.corretto.crypto.provider.useExternalLib=true)
# A short command never reaches C2. Restores need it, and so do SHA-256 and TLS in backups.
ctl_flags=(-XX:+UseSerialGC -XX:Tier0InvokeNotifyFreqLog=10 -Dio.netty.jfr.enabled=false
  -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0)
# Unless the user configures the heap, it starts small and may grow to a third of the machine's or container's memory,
# and a member's to less of a very small one. RocksDB's caches are sized by it, also in ctl's offline commands.
# Requests and the buffers for followers and watchers die young, so the old generation hardly grows. If it grows by heap-growth
# MB, the member triggers a collection; the collector itself would wait until the heap is at its maximum.
# The cache needs compressed pointers, which a percentage would turn off on a very large machine.
heap_growth_flags=()
if [[ ! ${KVORUM_JAVA_OPTS:-} =~ -Xm|HeapSize|NewSize|RAMPercentage|GC ]]; then
  heap_flags=(-XX:MaxRAMPercentage=33.4 -XX:+UseCompressedOops)
  heap_growth_flags=(-Dkvorum.heap-growth=64 -XX:MaxHeapFreeRatio=50 -XX:-ShrinkHeapInSteps)
  node_flags+=("${heap_flags[@]}" -Xms64m -XX:NewSize=40m -XX:MaxNewSize=40m -XX:SurvivorRatio=6 -XX:TargetSurvivorRatio=90
    -XX:MinRAMPercentage=30 "${heap_growth_flags[@]}")
  ctl_flags+=("${heap_flags[@]}")
fi
# glibc keeps the memory that RocksDB has freed until it is trimmed.
if [[ $OSTYPE == linux-gnu* ]]; then
  node_flags+=(-XX:TrimNativeHeapInterval=1000)
  ctl_flags+=(-XX:TrimNativeHeapInterval=1000)
fi
# The operator and localkube must leave the CPU to the members, so they compile late and collect rarely.
# The operator's heap starts small and may grow to half of the container's limit. It is collected as a member's is.
operator_flags=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:Tier0InvokeNotifyFreqLog=10 -Xmn32m -Xms96m
  -XX:MaxRAMPercentage=50 -XX:+UseCompressedOops "${heap_growth_flags[@]}")
localkube_flags=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:Tier0InvokeNotifyFreqLog=10 -Xmn32m -Xmx512m
  -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote)
kubectl_flags=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:Tier0InvokeNotifyFreqLog=10 -Xmn32m -XX:-UsePerfData
  -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0)
sim_flags=(-XX:+UseSerialGC)
bench_flags=(-XX:+UseSerialGC)
images_flags=(-XX:+UseSerialGC)
launcher_flags=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1)
# Silences warnings from Maven's own libraries. .mvn/jvm.config has the flags that every JDK knows.
maven_flags=(--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED)

# java_arguments DIRECTORY PROGRAM [JVM FLAG...]: sets `arguments` to the JVM's arguments for a program.
#
# The directory holds lib/ with jars and native libraries, PROGRAM.classpath, and the AOT cache PROGRAM.aot. A JVM ignores a
# cache that does not match it.
java_arguments() {
  local directory=$1 name=$2 classpath cache=()
  local -n program_flags=$2_flags
  classpath=$(<"$directory/$name.classpath")
  [ ! -e "$directory/$name.aot" ] || cache=(-XX:AOTCache="$directory/$name.aot" -Xlog:aot=off -Xlog:cds=off)
  # shellcheck disable=SC2206
  arguments=(--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
    -XX:+UseCompactObjectHeaders -Djava.library.path="$directory/lib" -Dkvorum.root="$root"
    # Each TLS context has a key store. It exists only in memory, so a slow key derivation protects nothing.
    -Dkeystore.pkcs12.keyPbeIterationCount=1
    "${program_flags[@]}" "${@:3}" "${cache[@]}" ${KVORUM_JAVA_OPTS:-}
    -cp "$directory/${classpath//:/:$directory/}" "${main_class[$name]}")
}

# run DIRECTORY PROGRAM [JVM FLAG...] -- [ARGUMENT...]: execs a program.
run() {
  local directory=$1 words=() arguments java=$JAVA_HOME
  while [ "$1" != -- ]; do
    words+=("$1")
    shift
  done
  shift
  java_arguments "${words[@]}"
  # An image's directory has its own Java runtime.
  [ ! -d "$directory/java" ] || java=$directory/java
  # Java garbles non-ASCII arguments and file names in the C locale. Services get that locale, and so does everyone whose own
  # is not installed. The commands that ctl runs get the caller's value back.
  if [[ -d /usr/lib/locale/C.utf8 || ! ${LC_ALL:-${LC_CTYPE:-${LANG:-}}} =~ [Uu][Tt][Ff]-?8 ]]; then
    export KVORUM_CALLER_LC_ALL=${LC_ALL:-} LC_ALL=C.UTF-8
  fi
  # RocksDB would start a shell to detect the C library. The native code in lib/ is built for glibc.
  ! compgen -G "$directory/lib/librocksdbjni-linux*.so" >/dev/null || export ROCKSDB_MUSL_LIBC=false
  # After large values glibc would keep megabytes in each of eight arenas per core, which no trimming gives back.
  export MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=131072
  exec "$java/bin/java" "${arguments[@]}" "$@"
}
