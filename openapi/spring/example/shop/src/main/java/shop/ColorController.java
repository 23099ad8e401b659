package shop;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
@RefreshScope
class ColorController {
    @Value("${shop.color}")
    private String color;

    @GetMapping("/color")
    String color() {
        return color;
    }
}
