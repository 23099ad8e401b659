package s3

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// roleTimeout bounds the request for a role's credentials, which gets no response outside of AWS.
const roleTimeout = 5 * time.Second

// syntaxError matches the errors of the INI parser, which quote a line that may hold a secret.
var syntaxError = regexp.MustCompile(`^(key-value delimiter not found|empty key name|unclosed section|missing closing)`)

// credentialChain takes credentials from the environment, a profile or a role, in this order.
// minio-go's own chain drops the errors of its providers and then sends unsigned requests.
//
// credentials.Credentials serializes the calls.
type credentialChain struct {
	client  *http.Client         // for a role's credentials
	current credentials.Provider // that gave the last ones
}

// IsExpired implements credentials.Provider.
func (c *credentialChain) IsExpired() bool { return c.current == nil || c.current.IsExpired() }

// Retrieve implements credentials.Provider.
func (c *credentialChain) Retrieve() (credentials.Value, error) {
	return c.RetrieveWithCredContext(&credentials.CredContext{Client: c.client})
}

// RetrieveWithCredContext implements credentials.Provider. Half a key or a named profile that fails
// is an error at once: the next source would be another identity than the one that was meant. The
// errors wrap nothing, so that a missing file is not taken for a missing object.
func (c *credentialChain) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	id := cmp.Or(getenv("AWS_ACCESS_KEY_ID"), getenv("AWS_ACCESS_KEY"))
	secret := cmp.Or(getenv("AWS_SECRET_ACCESS_KEY"), getenv("AWS_SECRET_KEY"))
	switch {
	case id != "" && secret != "":
		return c.use(cc, &credentials.Static{Value: credentials.Value{
			AccessKeyID: id, SecretAccessKey: secret, SessionToken: getenv("AWS_SESSION_TOKEN"), SignerType: credentials.SignatureV4,
		}})
	case id != "":
		return credentials.Value{}, errors.New("AWS_ACCESS_KEY_ID is set without AWS_SECRET_ACCESS_KEY")
	case secret != "":
		return credentials.Value{}, errors.New("AWS_SECRET_ACCESS_KEY is set without AWS_ACCESS_KEY_ID")
	}

	profile := getenv("AWS_PROFILE")
	value, err := c.use(cc, &credentials.FileAWSCredentials{Profile: profile})
	if err == nil {
		return value, nil
	}
	fromProfile := err.Error()
	if syntaxError.MatchString(fromProfile) {
		fromProfile = "the credentials or config file has a line that is not [PROFILE] or NAME = VALUE in UTF-8"
	}
	if profile != "" {
		return value, fmt.Errorf("no credentials from the profile %q (AWS_PROFILE): %s", profile, fromProfile)
	}

	if value, err = c.useRole(cc); err != nil {
		err = fmt.Errorf("no credentials: AWS_ACCESS_KEY_ID is not set; default profile: %s; role: %s; for a public bucket, add anonymous=true to the URL",
			fromProfile, err.Error())
	}
	return value, err
}

// useRole takes the credentials of the pod or container, or else those of the machine.
func (c *credentialChain) useRole(cc *credentials.CredContext) (credentials.Value, error) {
	role := &credentials.IAM{Client: c.client}
	if getenv("AWS_WEB_IDENTITY_TOKEN_FILE")+getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")+getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") == "" {
		if isTrue("AWS_EC2_METADATA_DISABLED") {
			return credentials.Value{}, errors.New("AWS_EC2_METADATA_DISABLED is set")
		}
		role.Endpoint = strings.TrimSuffix(getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	}
	return c.use(cc, role)
}

// use takes the credentials of p if they are complete.
func (c *credentialChain) use(cc *credentials.CredContext, p credentials.Provider) (credentials.Value, error) {
	value, err := p.RetrieveWithCredContext(cc)
	if err != nil {
		return credentials.Value{}, err
	}
	if value.AccessKeyID == "" || value.SecretAccessKey == "" {
		return credentials.Value{}, errors.New("it has no access key")
	}
	c.current = p
	return value, nil
}
