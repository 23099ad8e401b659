package v3json

import (
	"bytes"
	"context"
	"encoding/json"
	"regexp"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
)

// objectBytes is about the memory that a decoded message takes without its keys and values.
const objectBytes = 128

// maxText is the longest JSON of a request. Base64 takes a third more than the bytes, and the rest
// is for names, spaces and escapes.
func (s *Server) maxText() int { return 2 * s.config.MaxMessageBytes }

func tooLarge(size, limit int) error {
	return status.Errorf(codes.ResourceExhausted, "grpc: received message larger than max (%d vs. %d)", size, limit)
}

// decode reads a request from text, and keeps no reference to text. share gets the memory of a large one.
func (s *Server) decode(ctx context.Context, text []byte, m proto.Message, share *budget.Share) error {
	if len(text) > s.maxText() {
		return tooLarge(len(text), s.maxText())
	}
	if len(text) > reply.Chunk {
		if err := s.reserve(ctx, text, share); err != nil {
			return err
		}
	}
	if err := unmarshal(text, m); err != nil {
		return err
	}
	if len(text) > s.config.MaxMessageBytes { // a shorter text cannot be too large
		if size := proto.Size(m); size > s.config.MaxMessageBytes {
			return tooLarge(size, s.config.MaxMessageBytes)
		}
	}
	return nil
}

// reserve takes the memory for decoding text. If waiting could not help, the rejection is final.
func (s *Server) reserve(ctx context.Context, text []byte, share *budget.Share) error {
	need := len(text) + objectBytes*bytes.Count(text, []byte("{"))
	if share.Take(need) {
		return nil
	}
	// The request holds its text already: twice, in a buffer that may be twice as long.
	if limit := s.config.Memory.Limit(); int64(need+4*len(text)) > limit-limit/4 {
		return reply.V3(apierror.Newf(apierror.TooLarge,
			"the request needs up to %d bytes of memory, more than three quarters of --max-buffer-bytes %d; split it", need+4*len(text), limit))
	}
	// The bodies of a burst leave no room for Take. Waiting cannot deadlock, because they leave the last quarter free.
	ctx, cancel := context.WithTimeout(ctx, budget.Patience)
	defer cancel()
	if share.Wait(ctx, need) != nil {
		return budget.ErrExhausted
	}
	return nil
}

// unmarshal ignores unknown fields, but rejects an unknown name of an enum's value: a misspelled
// comparison must not become another one. protojson ignores either both or neither.
func unmarshal(text []byte, m proto.Message) error {
	if trimmed := bytes.TrimSpace(text); len(trimmed) == 0 || string(trimmed) == "null" || protojson.Unmarshal(text, m) == nil {
		return nil
	}
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(text, m); err != nil {
		return explainDecodeError(err)
	}
	var tree any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&tree); err != nil {
		return v3http.Invalid("%.300s", err)
	}
	return checkMessage(tree, m.ProtoReflect().Descriptor())
}

// badBytes matches the error for a key or value that is not base64. protojson has no error types.
var badBytes = regexp.MustCompile(`^proto: \(line \d+:\d+\): invalid value for bytes field `)

// explainDecodeError turns an error of protojson into the response, which begins with the same text as etcd's.
func explainDecodeError(err error) error {
	// protojson uses either kind of space at random, and quotes a bad value whole.
	text := strings.ReplaceAll(err.Error(), "\u00a0", " ")
	if badBytes.MatchString(text) {
		return v3http.Invalid("%.300s; encode this field as a base64 string, or use /v3/keys/KEY for plain text", text)
	}
	return v3http.Invalid("%.300s", text)
}

// checkMessage looks for unknown names of enum values in decoded JSON.
func checkMessage(tree any, message protoreflect.MessageDescriptor) error {
	values, _ := tree.(map[string]any)
	fields := message.Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		value := values[string(field.Name())]
		if value == nil {
			value = values[field.JSONName()]
		}
		if err := checkValue(value, field); err != nil {
			return err
		}
	}
	return nil
}

func checkValue(value any, field protoreflect.FieldDescriptor) error {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			if err := checkValue(item, field); err != nil {
				return err
			}
		}
	case map[string]any:
		if field.Message() != nil {
			return checkMessage(value, field.Message())
		}
	case string:
		if field.Enum() != nil && field.Enum().Values().ByName(protoreflect.Name(value)) == nil {
			return v3http.Invalid("unknown value %.40q for enum %s", value, field.Enum().FullName())
		}
	}
	return nil
}
