# Sets `jobs`, the number of compilers that the memory allows, and `unity` for CMAKE_UNITY_BUILD. Small servers, and the virtual machines
# of Docker Desktop and Podman, have more cores than memory for them, so one compiler per core would be killed.

# For a compiler that works on a whole folder of src at once. The core takes 1.7 GiB on x86-64.
job_mib=2400

mib=$(awk '/^MemAvailable:/ { print int($2 / 1024) }' /proc/meminfo)
for file in /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; do
  [ -r "$file" ] || continue
  limit=$(cat "$file")
  if [ "$limit" != max ] && [ $((limit / 1048576)) -lt "$mib" ]; then mib=$((limit / 1048576)); fi
done

jobs=$((mib / job_mib))
unity=ON
if [ "$jobs" -gt "$(nproc)" ]; then jobs=$(nproc); fi
if [ "$jobs" -eq 0 ]; then
  jobs=1
  unity=OFF
  echo "Only $mib MiB of memory are free, so each file is compiled by itself, which takes several times as long." \
    "To avoid that, give this machine or container at least 4 GiB."
fi
echo "Compiling inkmesh with $jobs of $(nproc) cores, in $mib MiB of memory. The first time takes some minutes."
