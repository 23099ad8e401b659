witan:
  ca-file: ca.crt
  username: shop
  password: ${SHOP_PASSWORD}
