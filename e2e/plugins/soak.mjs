/** `soak.mjs [COUNT]`: kills of the plugin, the leader and all nodes under load, with step-downs between them. */
import { isLong } from '../harness/long.mjs';
import { eventually } from '../harness/program.mjs';
import { killUnderLoad, pluginCluster } from './kills.mjs';
import { buildPlugins } from './programs.mjs';

const kills = Number(process.argv[2] ?? (isLong ? 50 : 12));
/** Each fourth fault is a step-down. */
const count = Math.ceil((kills * 4) / 3);

buildPlugins(['secrets']);
const world = await pluginCluster();
try {
  // The core calls it once a minute.
  const hasRun = async () => (await world.cluster.must('GET', 'app/periodic')).data;
  await eventually("the plugin's periodic function", hasRun, 120_000, 1000);
  const { handled, acknowledged } = await killUnderLoad(world, count, console.log);
  console.log(`${handled} requests handled once, ${acknowledged} acknowledged and stored, no process left`);
  console.log('1 passed, 0 failed');
} finally {
  await world.stop();
}
