package fakemodel

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math"
	"net/http"
	"slices"
	"strings"
)

const (
	// dimensions is the default embedding size, and maxDimensions is the largest size that a request can
	// specify.
	dimensions    = 64
	maxDimensions = 4096
)

// categories lists the categories of the OpenAI moderation API.
var categories = strings.Fields("harassment harassment/threatening hate hate/threatening illicit illicit/violent " +
	"self-harm self-harm/instructions self-harm/intent sexual sexual/minors violence violence/graphic")

// input decodes from either a JSON string or an array of strings.
type input []string

func (in *input) UnmarshalJSON(b []byte) error {
	if b[0] == '"' {
		*in = input{""}
		return json.Unmarshal(b, &(*in)[0])
	}
	return json.Unmarshal(b, (*[]string)(in))
}

func embed(w http.ResponseWriter, body []byte) {
	var req struct {
		Model      string
		Input      input
		Dimensions int
		Format     string `json:"encoding_format"`
	}
	if json.Unmarshal(body, &req) != nil || len(req.Input) == 0 || req.Dimensions < 0 || req.Dimensions > maxDimensions {
		refuse(w, http.StatusBadRequest, "The body must be JSON with an input and a supported number of dimensions.")
		return
	}
	data := []object{}
	tokens := 0
	for i, text := range req.Input {
		var embedding any = vector(text, cmp.Or(req.Dimensions, dimensions))
		if req.Format == "base64" {
			raw, _ := binary.Append(nil, binary.LittleEndian, embedding) // Cannot fail for []float32.
			embedding = base64.StdEncoding.EncodeToString(raw)
		}
		data = append(data, object{"object": "embedding", "index": i, "embedding": embedding})
		tokens += len(strings.Fields(text))
	}
	reply(w, object{"object": "list", "data": data, "model": cmp.Or(req.Model, Model), "usage": object{"prompt_tokens": tokens, "total_tokens": tokens}})
}

// vector returns a hashed bag-of-words embedding of text, normalized to unit length.
func vector(text string, size int) []float32 {
	v := make([]float32, size)
	all := words(text)
	if len(all) == 0 {
		all = []string{text}
	}
	for _, w := range all {
		v[crc32.ChecksumIEEE([]byte(w))%uint32(size)]++
	}
	for i := range v {
		v[i] = float32(math.Sqrt(float64(v[i]) / float64(len(all))))
	}
	return v
}

func moderate(w http.ResponseWriter, body []byte) {
	var req struct {
		Model string
		Input input
	}
	if json.Unmarshal(body, &req) != nil || len(req.Input) == 0 {
		refuse(w, http.StatusBadRequest, "The body must be JSON with an input.")
		return
	}
	var results []object
	for _, text := range req.Input {
		has := func(category string) bool { return strings.Contains(text, "flag:"+category) }
		flags := object{}
		scores := object{}
		types := object{}
		for _, c := range categories {
			flags[c] = has(c)
			scores[c] = 0
			types[c] = []string{"text"}
			if has(c) {
				scores[c] = 1
			}
		}
		results = append(results, object{
			"flagged": slices.ContainsFunc(categories, has), "categories": flags, "category_scores": scores, "category_applied_input_types": types,
		})
	}
	reply(w, object{"id": "modr-fake", "model": cmp.Or(req.Model, Model), "results": results})
}

func transcribe(w http.ResponseWriter, r *http.Request) {
	if r.ParseMultipartForm(maxBodyBytes) != nil || len(r.MultipartForm.File["file"]) != 1 {
		refuse(w, http.StatusBadRequest, "The body must be a form with a file.")
		return
	}
	text := fmt.Sprintf("%s I cannot hear, but this recording has %d bytes.", Preface, r.MultipartForm.File["file"][0].Size)
	if r.FormValue("response_format") == "text" {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		fmt.Fprintln(w, text)
		return
	}
	reply(w, object{"text": text})
}
