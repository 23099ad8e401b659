package peer

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"
)

// A message of a few bytes takes hundreds when it is decoded. So the decoded size of a long batch
// is estimated first, with the sizes that Dragonboat uses when it builds a batch.
const (
	estimateFrom = 64 << 10 // shorter batches cannot be too large
	messageSize  = 208
	entrySize    = 144

	fieldRequests protowire.Number = 1  // of a batch
	fieldEntries  protowire.Number = 11 // of a message
)

var errDecodedSize = errors.New("peer: a batch has more messages and entries than any this cluster sends")

// checkDecodedSize rejects a batch that would be larger than maxFrame when it is decoded.
func checkDecodedSize(batch []byte) error {
	if len(batch) < estimateFrom {
		return nil
	}
	size := len(batch)
	err := eachField(batch, fieldRequests, func(message []byte) error {
		size += messageSize
		return eachField(message, fieldEntries, func([]byte) error {
			if size += entrySize; size > maxFrame {
				return errDecodedSize
			}
			return nil
		})
	})
	if err == nil && size > maxFrame {
		return errDecodedSize
	}
	return err
}

// eachField calls f with every field of the given number that holds bytes.
func eachField(b []byte, number protowire.Number, f func([]byte) error) error {
	for len(b) > 0 {
		num, typ, n := protowire.ConsumeTag(b)
		if n < 0 {
			return protowire.ParseError(n)
		}
		size := protowire.ConsumeFieldValue(num, typ, b[n:])
		if size < 0 {
			return protowire.ParseError(size)
		}
		if num == number && typ == protowire.BytesType {
			field, _ := protowire.ConsumeBytes(b[n:])
			if err := f(field); err != nil {
				return err
			}
		}
		b = b[n+size:]
	}
	return nil
}
