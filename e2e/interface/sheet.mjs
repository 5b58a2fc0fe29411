/**
 * Runs in a page, for browsers know pictures. A sheet has all views of a screen side by side, at half their size: a person can read it,
 * and it takes some ten thousand bytes.
 */

const SCALE = 2;
/** Pixels of a sheet. */
const SQUARE = 8;
/** How many pixels of a square are different where somebody can see it. */
const SEEN_MIN = 4;
/** Of 255. Plain areas are the same on each machine, and the edges of letters are not. */
const [PLAIN_SLACK, EDGE_SLACK] = [3, 40];
const EDGE_STEP = 17;

const toBase64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
const imageOf = async (base64, type) =>
  createImageBitmap(await (await fetch(`data:image/${type};base64,${base64}`)).blob());

const toBlob = async (canvas) => {
  const blob = await canvas.convertToBlob({ type: 'image/webp', quality: 1 });
  return toBase64(new Uint8Array(await blob.arrayBuffer()));
};

/**
 * @param known the sheet that fills in for images that have only a size
 * @returns the sheet, and where each view is in it, as `[left, width]`
 */
function draw(images, scale, known) {
  const widths = images.map(({ width }) => Math.ceil(width / scale));
  const lefts = widths.map((_, at) => widths.slice(0, at).reduce((sum, width) => sum + width, 0));
  const height = Math.max(known?.height ?? 0, ...images.map((image) => Math.ceil(image.height / scale)));
  const canvas = new OffscreenCanvas(lefts.at(-1) + widths.at(-1), height);
  const context = canvas.getContext('2d', { willReadFrequently: true });
  context.imageSmoothingQuality = 'high';
  for (const [at, image] of images.entries())
    if (image instanceof ImageBitmap)
      context.drawImage(image, lefts[at], 0, widths[at], Math.ceil(image.height / scale));
    else context.drawImage(known, lefts[at], 0, widths[at], height, lefts[at], 0, widths[at], height);
  const pixels = context.getImageData(0, 0, canvas.width, height);
  return { canvas, context, pixels, places: lefts.map((left, at) => [left, widths[at]]) };
}

/** Leaves few shades at edges, and plain areas as they are: a third of the bytes. */
function simplify({ context, pixels }) {
  const { data, width } = pixels;
  const shades = new Uint32Array(data.slice().buffer);
  for (let at = 0; at < shades.length; at++)
    if (shades[at] !== shades[at - 1] || shades[at] !== (shades[at - width] ?? shades[at]))
      for (let byte = at * 4; byte < at * 4 + 3; byte++) data[byte] = Math.round(data[byte] / EDGE_STEP) * EDGE_STEP;
  context.putImageData(pixels, 0, 0);
}

/** How far a pixel is from all around its place in another sheet, beyond what another smoothing of letters does. */
function distance(one, other, x, y) {
  let most = 0;
  for (let channel = 0; channel < 3; channel++) {
    let [low, high] = [255, 0];
    for (let row = Math.max(0, y - 1); row <= y + 1; row++)
      for (let column = Math.max(0, x - 1); column <= x + 1; column++) {
        const value = other.data[(row * other.width + column) * 4 + channel] ?? 0;
        [low, high] = [Math.min(low, value), Math.max(high, value)];
      }
    const value = one.data[(y * one.width + x) * 4 + channel] ?? 0;
    const far = Math.max(low - value, value - high);
    if (far > (high - low > PLAIN_SLACK ? EDGE_SLACK : PLAIN_SLACK)) most = Math.max(most, far);
  }
  return most;
}

/** Squares of a view in which two sheets differ, as `[column, row, by how much of 255]`. */
function differentSquares(now, then, [left, width]) {
  const [one, other] = [now, then].map(({ data }) => new Uint32Array(data.buffer));
  const squares = new Map();
  for (let y = 0; y < Math.max(now.height, then.height); y++)
    for (let x = left; x < left + width; x++) {
      if (one[y * now.width + x] === other[y * now.width + x]) continue;
      const far = Math.max(distance(now, then, x, y), distance(then, now, x, y));
      const key = [Math.floor((x - left) / SQUARE), Math.floor(y / SQUARE)].join();
      const { count = 0, most = 0 } = squares.get(key) ?? {};
      if (far > 0) squares.set(key, { count: count + 1, most: Math.max(most, far) });
    }
  return [...squares]
    .filter(([, { count }]) => count >= SEEN_MIN)
    .map(([key, { most }]) => [...key.split(',').map(Number), most]);
}

/** Squares that are near each other are one region. Its place is that in the view, in pixels of a screen. The largest come first. */
function regionsOf(squares) {
  const regions = [];
  for (const [column, row, most] of squares) {
    const region = regions.find(
      ({ from, to }) => column > from[0] - 4 && column < to[0] + 4 && row > from[1] - 3 && row < to[1] + 3,
    );
    if (!region) regions.push({ from: [column, row], to: [column, row], most });
    else {
      region.from = [Math.min(region.from[0], column), Math.min(region.from[1], row)];
      region.to = [Math.max(region.to[0], column), Math.max(region.to[1], row)];
      region.most = Math.max(region.most, most);
    }
  }
  const side = SQUARE * SCALE;
  return regions
    .map(({ from, to, most }) => ({
      x: from[0] * side,
      y: from[1] * side,
      width: (to[0] - from[0] + 1) * side,
      height: (to[1] - from[1] + 1) * side,
      percent: Math.ceil((100 * most) / 255),
    }))
    .sort((one, other) => other.width * other.height - one.width * one.height);
}

/** @param {string[]} shots PNGs of all views, in base64 @returns a sheet of them in base64 */
export async function sheetOf(shots) {
  const sheet = draw(await Promise.all(shots.map((shot) => imageOf(shot, 'png'))), SCALE);
  simplify(sheet);
  return toBlob(sheet.canvas);
}

/**
 * @param {{width: number, shot?: string}[]} views those without a screenshot are not compared
 * @returns the regions of each view in which two sheets differ, and the first one with a frame around each
 */
export async function compare(views, known) {
  const then = draw([await imageOf(known, 'webp')], 1);
  const images = await Promise.all(
    views.map(({ width, shot }) => (shot ? imageOf(shot, 'png') : { width, height: 0 })),
  );
  const sheet = draw(images, SCALE, then.canvas);
  simplify(sheet);
  const regions = sheet.places.map((place, at) =>
    views[at].shot ? regionsOf(differentSquares(sheet.pixels, then.pixels, place)) : [],
  );
  if (regions.flat().length === 0) return { regions };
  sheet.context.strokeStyle = 'red';
  for (const [at, [left]] of sheet.places.entries())
    for (const { x, y, width, height } of regions[at])
      sheet.context.strokeRect(left + x / SCALE - 2, y / SCALE - 2, width / SCALE + 4, height / SCALE + 4);
  return { regions, marked: await toBlob(sheet.canvas) };
}
