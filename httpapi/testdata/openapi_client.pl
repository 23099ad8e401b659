# Uses a server through Perl's OpenAPI::Client, which validates each request against the document,
# and prints one line for each call. The argument is the server's URL.
use strict;
use warnings;
use OpenAPI::Client;

my $url    = shift;
my $client = OpenAPI::Client->new("$url/openapi.json", base_url => $url);

sub call {
  my ($operation, @arguments) = @_;
  my $response = $client->call($operation, @arguments)->res;
  my $json     = $response->json;
  my $result   = ref $json eq 'HASH' && $json->{action} ? "$json->{action} " . ($json->{node}{value} // '-') : $response->body;
  print "$operation ", $response->code, " $result\n";
}

call(setKey => {key => 'app/port'}, form => {value => 'a&b'});
call(setKey => {key => 'app/port', value => '5432', prevValue => 'a&b'});
call(getKey => {key => 'app/port'});
call(getKey => {key => 'app/port', raw => 'true'});
call(setKey => {key => 'app/port', raw => 'true', ttl => 1000}, body => 'a=b');
call(createInOrder => {key => 'jobs'}, form => {value => 'first'});
call(batch => {}, json => {ops => [{op => 'set', key => '/b', value => 'x'}]});
call(deleteKey => {key => 'app/port'});
