import { styleText } from 'node:util';

export type Colour = 'green' | 'red' | 'yellow' | 'cyan' | 'dim' | 'bold';
export type Paint = (colour: Colour, text: string) => string;

export const plain: Paint = (_, text) => text;
export const coloured: Paint = (colour, text) => styleText(colour, text, { validateStream: false });

/** Where it is shown. Elsewhere than on a terminal there is no end of a line, no colour, and nothing is drawn over. */
export type Screen = {
  readonly columns: number | null;
  readonly rows: number | null;
  readonly paint: Paint;
  readonly write: (text: string) => void;
};

export function createScreen(out: NodeJS.WriteStream, { NO_COLOR, TERM }: NodeJS.ProcessEnv): Screen {
  return {
    columns: out.isTTY ? out.columns : null,
    rows: out.isTTY ? out.rows : null,
    paint: out.isTTY && !NO_COLOR && TERM !== 'dumb' ? coloured : plain,
    write: (text) => void out.write(text),
  };
}

type Draw = (text: string) => void;

/** A line for each change, below what was. */
export function createLineWriter(write: Draw): Draw {
  let last = '';
  return (text) => {
    if (text !== last) write(text);
    last = text;
  };
}

/**
 * Over what was there before. No line may be longer than the terminal, so that they are as many on it as in the text; and what has scrolled away
 * cannot be drawn over, so that there are no more of them than `rows` less the one where the cursor is.
 */
export function createRedrawer(write: Draw, rows: number): Draw {
  let drawn = 0;
  return (text) => {
    const all = text.trimEnd().split('\n');
    const fit = all.length < rows ? all : [...all.slice(0, Math.max(0, rows - 2)), '…'];
    write(`${drawn > 0 ? `\u001b[${drawn}A` : ''}\u001b[J${fit.map((line) => `${line}\n`).join('')}`);
    drawn = fit.length;
  };
}
