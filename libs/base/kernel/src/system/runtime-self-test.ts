/** Whether `JSON.parse` returns a key of an earlier text in place of one with an escape, as that of Node 26.7 does. */
function confusesJsonKeys(): boolean {
  // The first object is kept, so that V8 still has its shape when it parses the second.
  const objects = ['{"selfTest":1,"cl\\\\":1}', '{"selfTest":1,"cl\\u00e9":1}'].map((text): unknown =>
    JSON.parse(text),
  );
  return !Object.hasOwn(objects[1] as object, 'clé');
}

/** Ends the process with exit code 1 on a Node that would corrupt secrets. Each program calls it first. */
export function selfTestRuntime(): void {
  if (!confusesJsonKeys()) return;
  process.stderr.write(
    `coffer: Node ${process.version} failed a self-test: its JSON.parse returns wrong keys, which would corrupt ` +
      'secrets. Use the bundled Node, or 26.15 or later.\n',
  );
  process.exit(1);
}
