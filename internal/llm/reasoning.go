package llm

import (
	"encoding/json"
	"strings"
)

// reasoningTags are the delimiters of models that write their reasoning into the content.
var reasoningTags = []struct{ open, close string }{
	{"<think>", "</think>"},
	{"<thinking>", "</thinking>"},
	{"<thought>", "</thought>"},
	{"<reasoning>", "</reasoning>"},
	{"<seed:think>", "</seed:think>"},
	{"<|START_THINKING|>", "<|END_THINKING|>"},
	{"<|channel|>analysis<|message|>", "<|channel|>final<|message|>"},
	{"[THINK]", "[/THINK]"},
	{"◁think▷", "◁/think▷"},
}

// reasoningFilter removes the reasoning blocks at the start of a streamed answer, and the whitespace
// around them. After the answer has started, tags are ordinary text. Chunks may end inside a tag.
type reasoningFilter struct {
	space     []byte // leading whitespace, which is kept if no block follows
	pending   string // text that may be the start of a tag
	closeTag  string // closing tag of the current block, or empty outside a block
	sawBlock  bool
	answering bool
}

// add consumes a chunk, and returns the text that is now known to belong to the answer.
func (f *reasoningFilter) add(text string) string {
	if f.answering {
		return text
	}
	for f.pending += text; f.skipBlock(); {
		rest := strings.TrimLeft(f.pending, " \t\r\n")
		f.space = append(f.space, f.pending[:len(f.pending)-len(rest)]...)
		f.pending = rest
		for _, tag := range reasoningTags {
			if inside, ok := strings.CutPrefix(rest, tag.open); ok {
				f.pending = inside
				f.closeTag = tag.close
				f.sawBlock = true
			} else if strings.HasPrefix(tag.open, rest) {
				return ""
			}
		}
		if f.closeTag == "" {
			return f.flush()
		}
	}
	return ""
}

// skipBlock drops the pending text of the current block, and reports whether the block has ended.
func (f *reasoningFilter) skipBlock() bool {
	_, rest, closed := strings.Cut(f.pending, f.closeTag)
	if closed {
		f.pending, f.closeTag = rest, ""
	} else {
		f.pending = f.pending[max(0, len(f.pending)-len(f.closeTag)):]
	}
	return closed
}

// flush ends the filtering, and returns the buffered part of the answer. An unclosed block is dropped.
func (f *reasoningFilter) flush() (text string) {
	switch {
	case !f.sawBlock:
		text = string(f.space) + f.pending
	case f.closeTag == "":
		text = f.pending
	}
	*f = reasoningFilter{answering: true}
	return text
}

// content is the content of a response message: a string, or an array of typed parts, as Mistral
// sends it. Only text and refusal parts belong to the answer.
type content struct {
	text           rawString
	reasoningBytes int
}

func (c *content) UnmarshalJSON(b []byte) error {
	if b[0] != '[' {
		return c.text.UnmarshalJSON(b)
	}
	var parts []struct {
		Type              string
		Text, Refusal     rawString
		Thinking, Summary any
	}
	if err := json.Unmarshal(b, &parts); err != nil {
		return err
	}
	var text strings.Builder
	for _, part := range parts {
		if part.Type == "text" || part.Type == "refusal" {
			text.WriteString(string(part.Text + part.Refusal))
		} else {
			c.reasoningBytes += len(part.Text) + textBytes(part.Thinking) + textBytes(part.Summary)
		}
	}
	c.text = rawString(text.String())
	return nil
}

// textBytes returns the size of the text in decoded JSON reasoning: a string, a part, or an array of these.
func textBytes(reasoning any) (n int) {
	switch v := reasoning.(type) {
	case string:
		return len(v)
	case map[string]any:
		return textBytes(v["text"]) + textBytes(v["summary"])
	case []any:
		for _, part := range v {
			n += textBytes(part)
		}
	}
	return n
}
