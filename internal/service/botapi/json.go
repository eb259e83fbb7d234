package botapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"kith.example/actors/limiter"
)

// Decoded JSON can take 70 times the memory of its text. These limits keep a request to about 10 MB.
const (
	// maxJSONTokens fits 50 inline results with large keyboards.
	maxJSONTokens = 40_000
	// A request reserves one block for each jsonBlockBytes of JSON, up to maxJSONBlocks. Most need none.
	jsonBlockBytes, maxJSONBlocks = 8 << 10, 12
	// maxRepairedBytes limits a text after repairStrings, which turns a control character into six bytes.
	maxRepairedBytes = 2 * maxParamBytes
)

// A jsonParser parses all JSON of one request, within the limits above.
type jsonParser struct {
	blocks   limiter.Lease
	bytes    int64
	tokens   int
	exceeded error // set if parse failed because of a limit
}

// unquote parses a string as JSON, and returns nil if that fails. It returns other values unchanged.
func (p *jsonParser) unquote(value any) any {
	if text, ok := value.(string); ok {
		value, _ = p.parse([]byte(text)) // The caller reports the wrong type.
	}
	return value
}

func (p *jsonParser) parse(text []byte) (value any, err error) {
	text = repairStrings(text)
	p.exceeded = p.reserve(text)
	if p.exceeded != nil {
		return nil, p.exceeded
	}
	decoder := newJSONDecoder(text)
	if err := decoder.Decode(&value); err != nil {
		return nil, err
	}
	if _, err := decoder.Token(); err != io.EOF {
		return nil, errors.New("unexpected data after the JSON value")
	}
	return value, nil
}

// repairStrings rewrites the strings that Telegram accepts although RFC 8259 does not. They come from scripts
// that put a variable into a JSON template. It escapes control characters, and drops the backslash of an
// unknown escape sequence. It stops early if the result exceeds maxRepairedBytes.
func repairStrings(text []byte) []byte {
	out := make([]byte, 0, len(text))
	inString, escaped := false, false
	for _, c := range text {
		if len(out) > maxRepairedBytes {
			break
		}
		switch {
		case inString && c < ' ':
			out = fmt.Appendf(out, `\u%04x`, c)
		case escaped && strings.IndexByte(`"\bfnrtu`, c) >= 0:
			out = append(out, '\\', c)
		case inString && c == '\\':
			escaped = true
			continue
		case c == '"':
			inString = !inString
			out = append(out, c)
		default:
			out = append(out, c)
		}
		escaped = false
	}
	return out
}

func (p *jsonParser) reserve(text []byte) error {
	if len(text) > maxRepairedBytes {
		return errTooLarge
	}
	p.bytes += int64(len(text))
	if err := resizeLease(&p.blocks, min(p.bytes/jsonBlockBytes, maxJSONBlocks)); err != nil {
		return err
	}
	if p.blocks.Units() == 0 {
		return nil
	}
	for decoder := newJSONDecoder(text); p.tokens <= maxJSONTokens; p.tokens++ {
		if _, err := decoder.Token(); err != nil {
			return nil // parse reports syntax errors.
		}
	}
	return errTooLarge
}

func newJSONDecoder(text []byte) *json.Decoder {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder
}
