//! The steps around a compaction, a killed member and an expired token, with etcd-client. story_test.go describes them.
//!
//! The library leaves it to its user to repeat a call, to resume a watch and to renew a lease.

use std::time::Duration;

use etcd_client::{Client, Error, GetOptions, LockOptions, WatchOptions, WatchStream};

use crate::support::*;
use crate::watches;

/// What one step prepares for later ones.
pub struct Disruptions {
    client: Client,
    news: Option<WatchStream>,
    /// Where the watch resumes if its stream breaks.
    next_revision: i64,
    lease: i64,
    held_key: Vec<u8>,
    /// Clients that have logged in. Each step after the expiry takes one.
    idle: Vec<Client>,
    /// A client that only renews a lease.
    busy: Option<Client>,
}

/// Repeats an idempotent call while the cluster elects a leader, or the library picks the dead member.
async fn eventually<T>(mut call: impl AsyncFnMut() -> Result<T, Error>) -> T {
    loop {
        match call().await {
            Ok(result) => return result,
            Err(error) => eprintln!("retrying after {error}"),
        }
        pause().await;
    }
}

/// Grants a lease, and renews it on one stream until that fails.
async fn keep_alive(client: &mut Client) -> Result<(), Error> {
    let lease = grant(client, 60).await?;
    let (mut keeper, mut renewals) = client.lease_keep_alive(lease).await?;
    tokio::spawn(async move {
        while keeper.keep_alive().await.is_ok() && renewals.message().await.is_ok() {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    });
    Ok(())
}

impl Disruptions {
    pub fn new(client: Client) -> Self {
        Self { client, news: None, next_revision: 0, lease: 0, held_key: Vec::new(), idle: Vec::new(), busy: None }
    }

    /// Opens the watch, and returns the member that serves it.
    async fn watch_news(&mut self, revision: i64) -> Result<u64, Failure> {
        let options = WatchOptions::new().with_start_revision(revision);
        let mut stream = eventually(async || self.client.watch("news", Some(options.clone())).await).await;
        let created = watches::next(&mut stream).await?;
        self.news = Some(stream);
        Ok(created.header().ok_or("no header")?.member_id())
    }

    pub async fn follow_news(&mut self) -> Outcome {
        self.watch_news(0).await?;
        Ok("ready".into())
    }

    pub async fn news(&mut self) -> Outcome {
        loop {
            match watches::events(self.news.as_mut().ok_or("no watch")?, 1).await {
                Ok(events) => {
                    let last = events.last().and_then(|event| event.kv()).ok_or("no key")?;
                    self.next_revision = last.mod_revision() + 1;
                    return Ok(watches::values(&events));
                }
                // An error of the library is a broken stream. A watch that the server cancels must not be resumed.
                Err(error) if error.is::<Error>() => self.watch_news(self.next_revision).await?,
                Err(error) => return Err(error),
            };
        }
    }

    pub async fn compacted_read(&mut self) -> Outcome {
        Ok(refusal(self.client.get("news", Some(GetOptions::new().with_revision(2))).await))
    }

    /// The library picks a member at random for each stream.
    pub async fn prepare_failure(&mut self, leader: u64) -> Outcome {
        while self.watch_news(0).await? != leader {}
        self.lease = grant(&mut self.client, 60).await?;
        let held = self.client.lock("held", Some(LockOptions::new().with_lease(self.lease))).await?;
        self.held_key = held.key().into();
        Ok("ready".into())
    }

    pub async fn put_after_failure(&mut self) -> Outcome {
        eventually(async || put(&mut self.client, "survivor", "written").await).await;
        Ok(eventually(async || get(&mut self.client, "survivor").await).await)
    }

    pub async fn lock_after_failure(&mut self) -> Outcome {
        let ttl = eventually(async || renew(&mut self.client, self.lease).await).await;
        let found = eventually(async || self.client.get(self.held_key.clone(), None).await).await;
        Ok(if ttl > 0 && found.count() == 1 { "held" } else { "lost" }.into())
    }

    pub async fn prepare_expiry(&mut self, url: &str) -> Outcome {
        for _ in 0..3 {
            let mut client = Client::connect([url], Some(options("app"))).await?;
            get(&mut client, "news").await?;
            self.idle.push(client);
        }
        // As by default, this client does not log in again.
        let mut busy = Client::connect([url], Some(options("renewer").with_auto_token_refresh(false))).await?;
        keep_alive(&mut busy).await?;
        self.busy = Some(busy);
        self.client = Client::connect([url], Some(options("app"))).await?;
        self.lease = grant(&mut self.client, 300).await?;
        self.follow_news().await
    }

    fn take_idle(&mut self) -> Result<Client, Failure> {
        Ok(self.idle.pop().ok_or("no client is left")?)
    }

    pub async fn get_after_expiry(&mut self) -> Outcome {
        Ok(get(&mut self.take_idle()?, "news").await?)
    }

    pub async fn watch_after_expiry(&mut self, revision: i64) -> Outcome {
        watches::first_values(&mut self.take_idle()?, "news", revision).await
    }

    pub async fn renewal_after_expiry(&mut self) -> Outcome {
        Ok(match renew(&mut self.take_idle()?, self.lease).await {
            Ok(ttl) => ttl.to_string(),
            failed => refusal(failed),
        })
    }

    pub async fn token_kept_by_renewals(&mut self) -> Outcome {
        Ok(refusal(get(self.busy.as_mut().ok_or("no client")?, "news").await))
    }
}
