/**
 * Compares screens with their pictures in `pictures/`, which somebody has looked at. On a machine with other letters it compares only
 * landmarks: the names of what structures a screen, and of what can be pressed there.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const FOLDER = join(import.meta.dirname, 'pictures');
/** The largest of each view are said; all have a frame in the picture. */
const REGIONS_MAX = 3;
export const isRenewed = process.env.COFFER_RENEW === '1';

/** How wide a text is in each font: where that is the same, pictures are. */
const lettersOf = (page) =>
  page.evaluate(() => {
    const context = new OffscreenCanvas(1, 1).getContext('2d');
    const widths = ["13px 'DejaVu Sans'", "600 22px 'DejaVu Sans'", "12px 'DejaVu Sans Mono'"].map((font) => {
      context.font = font;
      return Math.round(context.measureText('Sphinx of black quartz, judge my vow').width);
    });
    return widths.join(' ');
  });

/** What structures a screen, with its place. */
export const landmarksOf = (page) =>
  page.evaluate(() =>
    [...document.querySelectorAll('aside, h1, h2, table, dialog, button, .button, .field')]
      .filter((element) => element.checkVisibility({ visibilityProperty: true }))
      .map((element) => {
        const { x, y, width, height } = element.getBoundingClientRect();
        const text = /^(ASIDE|TABLE|DIALOG)$/.test(element.tagName) ? '' : element.innerText.split('\n')[0];
        const name = `${element.localName} ${element.ariaLabel ?? text}`.trim();
        return { name, x: x + scrollX, y: y + scrollY, width, height };
      }),
  );

/** Where something is, in words: within the smallest landmark around it, or below the last one before it. */
function whereIs({ x, y, width, height }, marks) {
  const [middle, centre] = [x + width / 2, y + height / 2];
  const around = marks
    .filter((mark) => middle >= mark.x && middle <= mark.x + mark.width)
    .filter((mark) => centre >= mark.y && centre <= mark.y + mark.height)
    .sort((one, other) => one.width * one.height - other.width * other.height)[0];
  const above = marks.filter((mark) => mark.y <= y && mark.x <= middle).sort((one, other) => other.y - one.y)[0];
  return around ? `in "${around.name}"` : above ? `below "${above.name}"` : 'at the top';
}

export class Pictures {
  #page;
  #sheets;
  #letters;
  #isOther;
  #others;

  /** @param {import('playwright-core').Browser} browser @param {string | false} isOther why pictures cannot be the same here */
  static async open(browser, isOther) {
    const pictures = new Pictures();
    pictures.#page = await browser.newPage();
    pictures.#letters = await lettersOf(pictures.#page);
    pictures.#sheets = await pictures.#page.evaluateHandle(
      (source) => import(`data:text/javascript,${encodeURIComponent(source)}`),
      readFileSync(join(import.meta.dirname, 'sheet.mjs'), 'utf8'),
    );
    pictures.#isOther = isOther;
    return pictures;
  }

  /**
   * Compares a screen with what is known of it. `COFFER_RENEW=1` takes it for what it should be.
   *
   * @param {string} name
   * @param {{ title: string, width: number, shot?: Buffer, marks?: object[] }[]} views the same screen at each width and in each
   *   scheme; what a view lacks is not compared
   * @returns {Promise<string[]>} what is different
   */
  async compare(name, views) {
    const shots = views.map(({ shot }) => shot?.toString('base64'));
    if (isRenewed) return this.#renew(name, views, shots);
    const file = join(FOLDER, `${name}.json`);
    if (!existsSync(file)) return [`${name} has no picture yet: COFFER_RENEW=1 makes it`];
    const { letters, landmarks } = JSON.parse(readFileSync(file, 'utf8'));
    const said = views.flatMap(({ title, marks }) => {
      if (!marks) return [];
      const [here, before] = [marks.map((mark) => mark.name), [...(landmarks[title.split(' ')[1]] ?? [])]];
      const fresh = here.filter((mark) => !before.includes(mark) || !before.splice(before.indexOf(mark), 1));
      return [...fresh.map((mark) => `new: ${mark}`), ...before.map((mark) => `gone: ${mark}`)].map(
        (what) => `${name}, ${title}: ${what}`,
      );
    });
    const isOther = this.#isOther || (letters !== this.#letters && 'its letters have other widths');
    if (!isOther) return [...said, ...(await this.#compareSheets(name, views, shots))];
    console.log(`skipped: the picture of ${name}. Only landmarks are compared on this machine: ${isOther}`);
    return said;
  }

  async #compareSheets(name, views, shots) {
    const known = readFileSync(join(FOLDER, `${name}.webp`));
    const { regions, marked } = await this.#sheets.evaluate(
      (sheets, [now, then]) => sheets.compare(now, then),
      [views.map(({ width }, at) => ({ width, shot: shots[at] })), known.toString('base64')],
    );
    if (!marked) return [];
    this.#others ??= mkdtempSync(join(tmpdir(), 'coffer-looks-'));
    writeFileSync(join(this.#others, `${name}-old.webp`), known);
    writeFileSync(join(this.#others, `${name}-new.webp`), Buffer.from(marked, 'base64'));
    const said = views.flatMap(({ title, marks }, at) =>
      regions[at]
        .slice(0, REGIONS_MAX)
        .map(
          (region) =>
            `${name}, ${title}: ${region.width}x${region.height} pixels at ${region.x},${region.y}, ${whereIs(region, marks)}, ` +
            `differ by up to ${region.percent} %`,
        ),
    );
    return [...said, `${name}: see ${this.#others}/${name}-old.webp and -new.webp`];
  }

  async #renew(name, views, shots) {
    const sheet = await this.#sheets.evaluate((sheets, now) => sheets.sheetOf(now), shots);
    mkdirSync(FOLDER, { recursive: true });
    writeFileSync(join(FOLDER, `${name}.webp`), Buffer.from(sheet, 'base64'));
    // Schemes change colours alone: the later one has the same landmarks.
    const landmarks = views.map(({ title, marks }) => [title.split(' ')[1], marks.map((mark) => mark.name)]);
    const known = { letters: this.#letters, landmarks: Object.fromEntries(landmarks) };
    writeFileSync(join(FOLDER, `${name}.json`), `${JSON.stringify(known)}\n`);
    return [];
  }
}
