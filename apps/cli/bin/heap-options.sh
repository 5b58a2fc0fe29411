# Sourced by the launcher, since V8 sizes its young generation only at startup.

# heap_options [ROOT] prints V8's options for the memory of the machine, or of the process's cgroup if that has less.
# A request's objects must die young: the semi-space should hold several times what the requests in flight allocate.
# Sockets' read buffers count towards a full collection: without a minimum size, a small heap has one each second.
heap_options() {
  mib=0
  if [ -r "$1/proc/meminfo" ] && read -r label kib unit <"$1/proc/meminfo"; then mib=$((kib / 1024)); fi
  if [ -r "$1/proc/self/cgroup" ]; then
    while IFS=: read -r id controllers group; do
      case ,$controllers, in
        ,,) lower_to_limits "$1/sys/fs/cgroup" "$group" memory.max memory.high ;;
        *,memory,*) lower_to_limits "$1/sys/fs/cgroup/memory" "$group" memory.limit_in_bytes ;;
      esac
    done <"$1/proc/self/cgroup"
  fi
  # A machine of 1 GiB reports a little less.
  if [ "$mib" -ge 900 ]; then
    echo --max-semi-space-size=32 --initial-old-space-size=80 --heap-growing-percent=50
  else
    echo --max-semi-space-size=8 --heap-growing-percent=30
  fi
}

# lower_to_limits MOUNT GROUP FILE...: a limit of any ancestor applies too, and a container sees its own as the root.
lower_to_limits() {
  mount=$1 group=$2/
  shift 2
  while [ "$group" != "${group%/*}" ]; do
    group=${group%/*}
    for file; do
      [ -r "$mount$group/$file" ] && read -r bytes <"$mount$group/$file" || continue
      # "max", or a number near 2^63, means no limit.
      case $bytes in '' | *[!0-9]* | ??????????????????*) continue ;; esac
      if [ "$mib" -eq 0 ] || [ $((bytes / 1048576)) -lt "$mib" ]; then mib=$((bytes / 1048576)); fi
    done
  done
}
