# Strimzi, with notifications to Alertmanager and Slack.
cluster: prod
injection: {enabled: true}
peers: {tokenSecret: prod-token}
notify:
  secret: kraftside-notify
  alertmanager:
    urls: [http://alertmanager-0.monitoring:9093, http://alertmanager-1.monitoring:9093]
  webhook: {urlKey: slack-url, format: slack}
  uiUrl: https://tools.example/kraftside/
image: {repository: registry.example.com/kraftside}
