/**
 * What a function makes of an object, kept as long as the object lives. For objects that stay as they are: stored
 * records do so until they are replaced.
 */
export function onceForEach<K extends object, V extends object>(make: (of: K) => V): (of: K) => V {
  const known = new WeakMap<K, V>();
  return (of) => {
    let made = known.get(of);
    if (made === undefined) known.set(of, (made = make(of)));
    return made;
  };
}
