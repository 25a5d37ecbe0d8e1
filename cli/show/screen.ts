import { styleText } from 'node:util';

export type Colour = 'green' | 'red' | 'yellow' | 'cyan' | 'dim' | 'bold';
export type Paint = (colour: Colour, text: string) => string;

export const plain: Paint = (_, text) => text;
export const coloured: Paint = (colour, text) => styleText(colour, text, { validateStream: false });

/** The output device. If it is no terminal, `columns` and `rows` are null, and `paint` adds no colour. */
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

/** Writes a text only if it differs from the previous text. */
export function createLineWriter(write: Draw): Draw {
  let last = '';
  return (text) => {
    if (text !== last) write(text);
    last = text;
  };
}

/**
 * Draws each text over the previous one. The caller must cut lines to the terminal's width, because wrapped lines are not counted. A text
 * is cut to `rows` - 1 lines, because lines that have scrolled away cannot be redrawn.
 */
export function createRedrawer(write: Draw, rows: number): Draw {
  let drawnLineCount = 0;
  return (text) => {
    const all = text.trimEnd().split('\n');
    const visibleLines = all.length < rows ? all : [...all.slice(0, Math.max(0, rows - 2)), '…'];
    // ESC[nA moves the cursor up by n lines. ESC[J erases everything below the cursor.
    write(`${drawnLineCount > 0 ? `\u001b[${drawnLineCount}A` : ''}\u001b[J${visibleLines.map((line) => `${line}\n`).join('')}`);
    drawnLineCount = visibleLines.length;
  };
}
