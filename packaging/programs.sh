# How Kvorum's programs run. Sourced by the project's launcher, by the installed one, and when images are made: a member has the
# same JVM flags wherever it runs, as a service, in a container, in a Pod of localkube, or in a test.

node_flags=(
  # The collector with the smallest memory at the speed wanted on few cores.
  -XX:+UseSerialGC -Xss512k
  -XX:Tier4InvocationThreshold=20000 -XX:Tier4MinInvocationThreshold=2400 -XX:Tier4CompileThreshold=60000
  -XX:Tier4BackEdgeThreshold=160000 -XX:MaxInlineLevel=9 -XX:FreqInlineSize=120 -XX:InlineSmallCode=1000
  # What the cache knows gets the quick compiler's code after 256 calls, which most code of a start never has, and goes on
  # towards the slow compiler after sixteen thousand.
  -XX:+UnlockDiagnosticVMOptions -XX:Tier0InvokeNotifyFreqLog=8 -XX:Tier2InvokeNotifyFreqLog=14 -XX:Tier2ProfileDelayFactor=50
  # The cache is mapped where it was made for: nothing in it is rewritten, and members share its pages.
  -XX:ArchiveRelocationMode=0
  # Netty's events for the flight recorder load the recorder.
  -Dio.netty.leakDetection.level=disabled -Dio.netty.jfr.enabled=false
  # The native code of TLS stands in lib/, and is not unpacked at each start.
  -Dcom.amazon.corretto.crypto.provider.useExternalLib=true
  # Key stores are in memory alone: who could read one needs not guess its password.
  -Dkeystore.pkcs12.keyPbeIterationCount=1)
# Unless the heap is the user's affair: a small one, and a quarter of the machine or container at most. Requests, and what is kept
# for followers and watchers, are gone before they leave its young part, so the old part hardly grows. Where it does, the member
# has it collected after so many MB; this collector alone would wait until the heap is as large as it may get.
# Compressed pointers are named because a percentage turns them off on a very large machine, and the cache is made with them.
[[ ${KVORUM_JAVA_OPTS:-} =~ -Xm|HeapSize|NewSize|RAMPercentage|GC ]] \
  || node_flags+=(-Xms64m -XX:NewSize=40m -XX:MaxNewSize=40m -XX:SurvivorRatio=6 -XX:TargetSurvivorRatio=90
    -XX:MinRAMPercentage=25 -XX:+UseCompressedOops -Dkvorum.heap-growth=64 -XX:MaxHeapFreeRatio=50 -XX:-ShrinkHeapInSteps)
# The C library keeps what RocksDB has freed until it is asked to give it back.
[[ $OSTYPE != linux-gnu* ]] || node_flags+=(-XX:TrimNativeHeapInterval=10000)
ctl_flags=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:Tier0InvokeNotifyFreqLog=10 -Dio.netty.jfr.enabled=false
  -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0)
# Both do little and shall not take the processor from members: they compile late and collect seldom.
# The operator's heap begins small and may grow to half of the container's limit.
operator_flags=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:Tier0InvokeNotifyFreqLog=10 -Xmn32m -Xms96m
  -XX:MaxRAMPercentage=50 -XX:+UseCompressedOops)
localkube_flags=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:Tier0InvokeNotifyFreqLog=10 -Xmn32m -Xmx512m
  -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote)
kubectl_flags=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:Tier0InvokeNotifyFreqLog=10 -Xmn32m -XX:-UsePerfData
  -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0 -XX:-BytecodeVerificationRemote)

# Sets arguments to those of the JVM for the program $2 of the folder $1: its main class, JVM flags.
#
# The folder holds lib/ with jars and native code, NAME.classpath with the jars of a program in their order, and NAME.aot, its
# start-up cache, which a JVM that it does not fit ignores.
java_arguments() {
  local folder=$1 name=$2 main=$3 classpath cache=()
  classpath=$(<"$folder/$name.classpath")
  [ ! -e "$folder/$name.aot" ] || cache=(-XX:AOTCache="$folder/$name.aot" -Xlog:aot=off -Xlog:cds=off)
  # shellcheck disable=SC2206
  arguments=(--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
    -XX:+UseCompactObjectHeaders -Djava.library.path="$folder/lib" -Dkvorum.root="$root"
    "${@:4}" "${cache[@]}" ${KVORUM_JAVA_OPTS:-} -cp "$folder/${classpath//:/:$folder/}" "$main")
}

# Becomes the Java program $2 of the folder $1: its main class, JVM flags ended by --, its arguments.
run() {
  local folder=$1 words=() arguments java=$JAVA_HOME
  while [ "$1" != -- ]; do
    words+=("$1")
    shift
  done
  shift
  java_arguments "${words[@]}"
  # The folder of an image has a runtime of its own.
  [ ! -d "$folder/java" ] || java=$folder/java
  # Under the locale of services, C, Java garbles what is not ASCII in arguments and in names of folders.
  [[ ${LC_ALL:-${LC_CTYPE:-${LANG:-}}} =~ [Uu][Tt][Ff]-?8 ]] || export LC_ALL=C.UTF-8
  # RocksDB would start a shell to find out which C library this is; what stands in lib/ is made for the usual one.
  ! compgen -G "$folder/lib/librocksdbjni-linux*.so" >/dev/null || export ROCKSDB_MUSL_LIBC=false
  exec "$java/bin/java" "${arguments[@]}" "$@"
}
