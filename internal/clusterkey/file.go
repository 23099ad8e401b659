package clusterkey

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/pemfile"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

// A key file is one PEM block, so that no tool takes a part of it for a certificate to hand out. The
// block holds the format in one byte, storedKey as JSON, and the SHA-256 of both. Later formats must
// keep the first byte and the checksum.
const (
	blockType    = "WITAN CLUSTER PRIVATE KEY"
	format       = formats.ClusterKey
	maxFileBytes = 1 << 20
)

type storedKey struct {
	Generation int      `json:"generation"`
	Peers      storedCA `json:"peers"`
	Clients    storedCA `json:"clients"`
}

// storedCA has the fields of CA in DER.
type storedCA struct {
	Cert     []byte `json:"cert"`
	Key      []byte `json:"key"`
	Previous []byte `json:"previous,omitempty"`
	Cross    []byte `json:"cross,omitempty"`
}

// Encode returns the content of the key file.
func (k *Key) Encode() ([]byte, error) {
	peers, peersErr := k.Peers.stored()
	clients, clientsErr := k.Clients.stored()
	body, err := json.Marshal(storedKey{Generation: k.Generation, Peers: peers, Clients: clients})
	if err := cmp.Or(peersErr, clientsErr, err); err != nil {
		return nil, err
	}
	return seal(slices.Concat([]byte{format}, body)), nil
}

func seal(content []byte) []byte {
	sum := sha256.Sum256(content)
	return pem.EncodeToMemory(&pem.Block{Type: blockType, Bytes: slices.Concat(content, sum[:])})
}

// CheckPath rejects the content of a key file in place of its name, which errors and logs would quote.
func CheckPath(path string) error {
	const longest = 1024 // less than any key, also in base64
	if strings.Contains(path, "-----BEGIN") || len(path) > longest {
		return errors.New("--cluster-key takes the name of the key file, not its content")
	}
	return nil
}

// Read reads a key file. Its errors quote no secret; callers add the file's name.
func Read(path string) (*Key, error) {
	if info, err := os.Stat(path); err == nil && (!info.Mode().IsRegular() || info.Size() > maxFileBytes) {
		return nil, errors.New("this is not a cluster key, which is a regular file of a few kilobytes")
	}
	blocks, err := pemfile.Read(path, blockType)
	if unreadable, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, fmt.Errorf("the cluster key cannot be read: %w", unreadable.Err)
	}
	if err != nil {
		return nil, damaged(err)
	}
	if len(blocks) > 1 {
		return nil, fmt.Errorf("the file holds %d cluster keys; replace a key file instead of appending to it", len(blocks))
	}
	return decode(blocks[0])
}

func damaged(cause error) error {
	return fmt.Errorf("the file is damaged or not a cluster key: %w; copy cluster.key from a member again", cause)
}

func decode(block []byte) (*Key, error) {
	end := max(len(block)-sha256.Size, 0)
	if sum := sha256.Sum256(block[:end]); end == 0 || !bytes.Equal(sum[:], block[end:]) {
		return nil, damaged(errors.New("its checksum is wrong"))
	}
	if block[0] != format {
		return nil, fmt.Errorf("the cluster key has format %d, and this release reads format %d; upgrade witan", block[0], format)
	}
	var s storedKey
	if err := strictjson.Decode(block[1:end], &s); err != nil {
		return nil, damaged(err)
	}
	peers, peersErr := s.Peers.parse()
	clients, clientsErr := s.Clients.parse()
	if err := cmp.Or(peersErr, clientsErr); err != nil {
		return nil, damaged(err)
	}
	return &Key{Generation: s.Generation, Peers: peers, Clients: clients}, nil
}

func (ca *CA) stored() (s storedCA, err error) {
	if s.Cert = ca.cert.Raw; ca.previous != nil {
		s.Previous, s.Cross = ca.previous.Raw, ca.cross.Raw
	}
	s.Key, err = x509.MarshalECPrivateKey(ca.key)
	return s, err
}

func (s storedCA) parse() (*CA, error) {
	var ca CA
	var errs [4]error
	ca.cert, errs[0] = x509.ParseCertificate(s.Cert)
	ca.key, errs[1] = x509.ParseECPrivateKey(s.Key)
	if s.Previous != nil {
		ca.previous, errs[2] = x509.ParseCertificate(s.Previous)
		ca.cross, errs[3] = x509.ParseCertificate(s.Cross)
	}
	return &ca, cmp.Or(errs[:]...)
}
