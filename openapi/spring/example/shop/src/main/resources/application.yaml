spring:
  application.name: shop
  config.import: witan:/production/shop/application.yaml
witan:
  endpoints: 10.0.0.1:2379,10.0.0.2:2379
