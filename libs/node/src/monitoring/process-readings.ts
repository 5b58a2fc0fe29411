import { readFileSync, readdirSync } from 'node:fs';
import { PerformanceObserver } from 'node:perf_hooks';
import { gauge, total } from '@coffer/metrics';
import type { Meter, Reading } from '@coffer/metrics';
import { BusyShare } from '@coffer/kernel';

const garbage = { runs: 0, pauseNs: 0 };
const busyShare = new BusyShare();

/** Times the collections of garbage of this process, from now on. @returns ends it */
export function watchGarbage(meter: Meter): () => void {
  const observer = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) {
      const pauseNs = duration * 1e6;
      garbage.runs++;
      garbage.pauseNs += pauseNs;
      meter.took('runtime.gc_pause_ns', pauseNs);
    }
  });
  observer.observe({ entryTypes: ['gc'] });
  return () => observer.disconnect();
}

/** How this process is. */
export function processReadings(nowMs: number): readonly Reading[] {
  const { rss, heapUsed } = process.memoryUsage();
  const { user, system } = process.cpuUsage();
  const uptime = process.uptime();
  return [
    gauge('runtime.info', 1, { node_version: process.versions.node, openssl_version: process.versions.openssl }),
    gauge('runtime.alloc_bytes', heapUsed),
    gauge('runtime.sys_bytes', rss),
    gauge('runtime.num_goroutines', process.getActiveResourcesInfo().length),
    gauge('runtime.total_gc_runs', garbage.runs),
    gauge('runtime.total_gc_pause_ns', garbage.pauseNs),
    gauge('runtime.event_loop_utilization', busyShare.look()),
    gauge('runtime.uptime_seconds', uptime),
    gauge('process_resident_memory_bytes', rss),
    gauge('process_start_time_seconds', nowMs / 1000 - uptime),
    total('process_cpu_seconds_total', (user + system) / 1e6),
    ...descriptorReadings(),
  ];
}

/** Of Linux; elsewhere nobody can say. */
function descriptorReadings(): readonly Reading[] {
  if (process.platform !== 'linux') return [];
  const limit = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
  return [
    gauge('process_open_fds', readdirSync('/proc/self/fd').length),
    ...(limit === undefined ? [] : [gauge('process_max_fds', Number(limit))]),
  ];
}
