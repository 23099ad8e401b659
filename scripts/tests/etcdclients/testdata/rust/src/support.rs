//! How the steps connect, wait, and write their outcomes.

use std::{env, fs, time::Duration};

use etcd_client::{Certificate, Client, ConnectOptions, Error, GetResponse, TlsOptions};

pub type Failure = Box<dyn std::error::Error>;
pub type Outcome = Result<String, Failure>;

fn setting(name: &str) -> String {
    env::var(name).expect(name)
}

pub fn password() -> String {
    setting("STORY_PASSWORD")
}

pub fn endpoints() -> Vec<String> {
    setting("STORY_ENDPOINTS").split(',').map(String::from).collect()
}

pub fn options(user: &str) -> ConnectOptions {
    let ca = fs::read(setting("STORY_CA_FILE")).expect("the CA's file");
    ConnectOptions::new()
        .with_tls(TlsOptions::new().ca_certificate(Certificate::from_pem(ca)))
        .with_user(user, password())
        .with_auto_token_refresh(true)
}

pub async fn connect(user: &str) -> Result<Client, Error> {
    Client::connect(endpoints(), Some(options(user))).await
}

/// Returns how a call has failed.
pub fn refusal<T>(result: Result<T, Error>) -> String {
    match result {
        Ok(_) => "accepted".into(),
        Err(Error::GRpcStatus(status)) => format!("refused[{:?}]", status.code()),
        Err(error) => format!("failed: {error:?}"),
    }
}

/// Waits between two attempts.
pub async fn pause() {
    tokio::time::sleep(Duration::from_millis(100)).await;
}

pub fn all_byte_values(size: usize) -> Vec<u8> {
    (0..size).map(|i| i as u8).collect()
}

pub fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into()
}

pub fn keys_of(response: &GetResponse) -> String {
    let keys: Vec<_> = response.kvs().iter().map(|kv| text(kv.key())).collect();
    keys.join(",")
}

/// Puts a key, and returns the revision.
pub async fn put(client: &mut Client, key: &str, value: &str) -> Result<i64, Error> {
    let response = client.put(key, value, None).await?;
    Ok(response.header().map_or(0, |header| header.revision()))
}

pub async fn get(client: &mut Client, key: &str) -> Result<String, Error> {
    let response = client.get(key, None).await?;
    Ok(response.kvs().first().map_or("missing".into(), |kv| text(kv.value())))
}

pub async fn grant(client: &mut Client, ttl: i64) -> Result<i64, Error> {
    Ok(client.lease_grant(ttl, None).await?.id())
}

/// Renews a lease on a new stream, and returns its TTL.
pub async fn renew(client: &mut Client, lease: i64) -> Result<i64, Error> {
    let (mut keeper, mut renewals) = client.lease_keep_alive(lease).await?;
    keeper.keep_alive().await?;
    Ok(renewals.message().await?.map_or(0, |renewal| renewal.ttl()))
}
