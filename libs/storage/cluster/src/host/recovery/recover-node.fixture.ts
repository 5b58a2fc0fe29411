/** A process that looks into the folder given, then starts a node with it. Prints what each complains of, in JSON. */
import { openDoomedNode } from '../doomed-node.fixture.ts';
import { inspectFolder } from './inspect-folder.ts';

const [, , path] = process.argv as [string, string, string];
const complaintOf = (work: Promise<unknown>): Promise<string> => work.then(() => '', String);
const complaints = [
  await complaintOf(inspectFolder({ path, nodeId: 'killed' })),
  await complaintOf(openDoomedNode(path)),
];
process.stdout.write(JSON.stringify(complaints), () => process.exit());
