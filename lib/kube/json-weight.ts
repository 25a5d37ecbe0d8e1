/** The memory for each object, list and further value. Measured: an empty object in a list takes 62 bytes. */
const VALUE_BYTES = 32;
/** The memory for each key. Measured: a key that no other object has costs a hidden class in V8. */
const KEY_BYTES = 64;
/** The memory for a key that may be a number. Measured: V8 allocates 35 elements for `{"34":0}`. */
const INDEX_BYTES = 320;
const [OBJECT, LIST, COMMA, COLON, QUOTE, BACKSLASH] = Buffer.from('{[,:"\\');
const [ZERO, NINE] = [0x30, 0x39];

/** Estimates the bytes of memory that a JSON text takes when parsed. Its length is not enough: a megabyte of `{},` takes twenty. */
export function weighJson(json: Uint8Array): number {
  return createWeighing()(json);
}

/** Like `weighJson`, for a text that comes in pieces. Each call returns the weight of all pieces so far. */
export function createWeighing(): (piece: Uint8Array) => number {
  let weight = 0;
  // The position relative to a JSON string. `first` is its first character.
  let position: 'outside' | 'first' | 'inside' | 'escaped' = 'outside';
  let mayBeIndex = false;
  return (piece) => {
    weight += piece.length;
    for (let at = 0; at < piece.length; at++) {
      const byte = piece[at] ?? 0;
      if (position === 'outside') {
        if (byte === QUOTE) position = 'first';
        else if (byte === COLON) weight += mayBeIndex ? INDEX_BYTES : KEY_BYTES;
        else if (byte === COMMA || byte === OBJECT || byte === LIST) weight += VALUE_BYTES;
      } else if (position === 'escaped') position = 'inside';
      else {
        // A key that begins with a digit or an escape may be an array index.
        if (position === 'first') mayBeIndex = byte === BACKSLASH || (byte >= ZERO && byte <= NINE);
        position = byte === QUOTE ? 'outside' : byte === BACKSLASH ? 'escaped' : 'inside';
      }
    }
    return weight;
  };
}
