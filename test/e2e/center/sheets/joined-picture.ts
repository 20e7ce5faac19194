import { type Browser } from 'playwright-core';

export interface Picture {
  readonly title: string;
  readonly png: Buffer;
}

const width = 960;
const columns = 2;

/** Joins pictures side by side, each with its title above it. */
export async function joinPictures(
  browser: Browser,
  title: string,
  pictures: readonly Picture[],
): Promise<Buffer> {
  const page = await browser.newPage({ viewport: { width: columns * (width + 16) + 16, height: 600 } });
  const figures = pictures.map(
    (picture) =>
      `<figure><figcaption>${title}: ${picture.title}</figcaption>` +
      `<img src="data:image/png;base64,${picture.png.toString('base64')}"></figure>`,
  );
  await page.setContent(`<style>
    body { margin: 16px; display: grid; grid-template-columns: repeat(${columns}, ${width}px); gap: 16px;
      background: #888; font: 16px sans-serif }
    figure { margin: 0 } figcaption { padding: 4px 0; color: #fff } img { max-width: ${width}px; display: block }
  </style>${figures.join('')}`);
  const png = await page.screenshot({ fullPage: true });
  await page.close();
  return png;
}
