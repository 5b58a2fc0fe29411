export { openDatagram, untilWritable } from './unix-datagram.ts';
