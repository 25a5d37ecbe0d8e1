/** Of memory, for each object, list and further value. Measured: an empty object in a list takes 62 bytes. */
const VALUE_BYTES = 32;
/** For each key. Measured: a key that no other object has takes a hidden class of V8. */
const KEY_BYTES = 64;
/** For a key that may be a number. Measured: V8 keeps a list of 35 places for `{"34":0}`. */
const INDEX_BYTES = 320;
const [OBJECT, LIST, COMMA, COLON, QUOTE, BACKSLASH] = Buffer.from('{[,:"\\');
const [ZERO, NINE] = [0x30, 0x39];

/** About how many bytes of memory a JSON text takes when it is parsed. Its length does not tell: a megabyte of `{},` takes twenty. */
export function weighJson(json: Uint8Array): number {
  return createWeighing()(json);
}

/** The same for a text that comes in pieces. Answers with the weight of all pieces so far. */
export function createWeighing(): (piece: Uint8Array) => number {
  let weight = 0;
  let place: 'outside' | 'first' | 'inside' | 'escaped' = 'outside';
  let mayBeIndex = false;
  return (piece) => {
    weight += piece.length;
    for (let at = 0; at < piece.length; at++) {
      const byte = piece[at] ?? 0;
      if (place === 'outside') {
        if (byte === QUOTE) place = 'first';
        else if (byte === COLON) weight += mayBeIndex ? INDEX_BYTES : KEY_BYTES;
        else if (byte === COMMA || byte === OBJECT || byte === LIST) weight += VALUE_BYTES;
      } else if (place === 'escaped') place = 'inside';
      else {
        if (place === 'first') mayBeIndex = byte === BACKSLASH || (byte >= ZERO && byte <= NINE);
        place = byte === QUOTE ? 'outside' : byte === BACKSLASH ? 'escaped' : 'inside';
      }
    }
    return weight;
  };
}
