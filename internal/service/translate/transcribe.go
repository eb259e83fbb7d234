package translate

import (
	"context"
	"errors"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
	"kith.example/internal/legal/processors"
	"kith.example/internal/llm"
	"kith.example/internal/media"
	"kith.example/internal/service/files"
)

const (
	// maxVoice limits the length of a recording. overrun allows for recorders that stop slightly late.
	maxVoice, overrun = 5 * time.Minute, time.Second
	// minSeconds is the minimum quota charge for a request that loads a recording, even if it then fails.
	minSeconds = 10
	// maxTranscriptBytes is four times the size of a transcript of 5 minutes of very fast speech.
	maxTranscriptBytes = 64 << 10
)

// recording is all the data that a transcriber receives.
type recording struct {
	Sound media.Speech `json:"sound"`
}

func (v *request) transcribe() (*pb.TranscribeResponse, error) {
	if v.transcriber == nil {
		return nil, errTranscriptionNotConfigured
	}
	original, err := v.read()
	switch {
	case err != nil:
		return nil, err
	case !conversation.IsFile(original.Recording):
		return nil, errNotTranscribable
	case time.Duration(original.DurationMs)*time.Millisecond > maxVoice+overrun:
		return nil, errTooLong
	}
	end, err := v.acquireSlot(&v.transcribing) // Acquire before loading the file, so that the slots also limit memory.
	if err != nil {
		return nil, err
	}
	defer end()
	if err := v.spend(minSeconds); err != nil {
		return nil, err
	}
	sound, err := v.loadRecording(original.Recording)
	if err != nil {
		return nil, err
	}
	own := v.cache.key(v.caller.Tenant, sound.Data, v.scope("", true))
	r, known := v.cache.get(own, v.Steady())
	if !known {
		seconds := int(min(sound.Length, maxVoice).Round(time.Second) / time.Second)
		err = v.withQuota(max(seconds-minSeconds, 0), func() (err error) {
			if err := v.recheck(original); err != nil {
				return refundableError{err}
			}
			r.text, err = v.callTranscriber(recording{sound})
			return err
		})
	}
	if err == nil {
		err = v.recheck(original)
	}
	if err == nil && v.forbids(r.text) {
		err = errForbidden
	}
	if err != nil {
		return nil, err
	}
	v.cache.put(own, r, v.Steady())
	return &pb.TranscribeResponse{Text: r.text}, nil
}

// loadRecording reads a recording with the caller's permissions, and returns only its audio.
func (v *request) loadRecording(ref string) (none media.Speech, err error) {
	f, err := v.Files.Find(v.caller, &pb.FilePlace{Ref: ref, ConversationId: v.place.ConversationId, Seq: v.place.Seq}, files.Original)
	if err != nil {
		return none, err
	}
	sound, err := media.SpeechOf(f.ReaderAt(), f.Bytes)
	switch {
	case errors.Is(err, media.ErrNotSpeech), errors.Is(err, files.ErrScattered):
		return none, errUnsupportedVoiceFormat.With(err)
	case errors.Is(err, media.ErrSpeechTooLarge), sound.Length > maxVoice+overrun:
		return none, errTooLong
	}
	return sound, err
}

func (v *request) callTranscriber(r recording) (text string, err error) {
	if err := processors.Transcriber.Admit(r); err != nil {
		return "", err
	}
	err = v.callProvider(v.ctx, &v.transcribing, func(ctx context.Context) (err error) {
		text, err = v.transcriber.Transcribe(ctx, llm.Audio{Data: r.Sound.Data, Name: "voice." + r.Sound.Extension, Type: r.Sound.Mime})
		return err
	})
	return stripControls(text), err
}
